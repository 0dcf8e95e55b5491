/**
 * Every limit on the memory or work that a peer can cause. Sizes are in bytes and durations in milliseconds.
 *
 * The defaults are based on what a flood would cost, and are at least ten times what real clients need at
 * full load (see tests/clients/transport). `http2/flood-guard.ts` enforces the rates.
 */

/** A token bucket that holds `burst` tokens and refills at `perSecond`. */
export interface Rate {
  readonly burst: number;
  readonly perSecond: number;
  /** Further events for each DATA or HEADERS frame that we have sent to this peer. */
  readonly perSentFrame?: number;
}

export interface Limits {
  /**
   * Largest request message, compressed or not. Larger ones get RESOURCE_EXHAUSTED without being buffered.
   */
  readonly maxRequestMessageBytes: number;
  /** Streams one connection may have open. With cancelled ones whose handlers still run: twice as many. */
  readonly maxConcurrentStreams: number;
  /** Streams of all connections, beyond which each may have only a few. `sharedGauges` does not cover it. */
  readonly maxServerStreams: number;
  /** Size of a request's decoded headers: name + value + 32 per field (RFC 9113 §6.5.2). */
  readonly maxHeaderListBytes: number;
  /** Encoded size of one header block over HEADERS and all its CONTINUATION frames. */
  readonly maxHeaderBlockBytes: number;
  /** CONTINUATION frames in one header block. */
  readonly maxContinuationFrames: number;
  /** Initial receive window of a stream. It is extended for a longer message within the size limit. */
  readonly streamWindowBytes: number;
  /** Receive window of a connection. */
  readonly connectionWindowBytes: number;
  /**
   * Server-wide bytes of incomplete or undelivered requests, and of the unusually large headers of open
   * streams. A stream that would exceed it fails.
   */
  readonly maxHeldRequestBytes: number;
  /**
   * Bytes of unary requests longer than `streamWindowBytes` that are received and handled at a time. Further
   * ones wait for their windows. Must be positive. `sharedGauges` does not cover it.
   */
  readonly concurrentUploadBytes: number;
  /** Response bytes queued on one stream at which `write` starts to answer false. */
  readonly streamHighWaterBytes: number;
  /**
   * Bytes of finished responses queued on one connection past which its next unary calls wait for their turn.
   */
  readonly connectionQueueBytes: number;
  /** Response bytes queued in the whole server past which stalled streams are reset, oldest stall first. */
  readonly serverQueueBytes: number;
  /**
   * Bytes of control frames that a peer may leave unread before it is disconnected. With as many bytes of
   * unread header blocks, its new streams are refused.
   */
  readonly maxUnreadControlBytes: number;
  /** Server-wide cancelled unary calls whose handlers still run. Beyond it, new calls are refused. */
  readonly maxAbandonedCalls: number;

  /** Streams reset early, by the peer or because of the peer, on one connection. */
  readonly resets: Rate;
  /** Server-wide resets. Beyond it, each connection is allowed only a few. */
  readonly serverResets: Rate;
  /** SETTINGS frames of one connection. Each counts once more for every 2,000 open streams. */
  readonly settingsFrames: Rate;
  /** Frames that do no useful work: PING, PRIORITY, empty or unknown ones, late ones, tiny window updates. */
  readonly idleFrames: Rate;
  /** Bytes that the compressed requests of one connection yield beyond 32 times their size. */
  readonly inflatedBytes: Rate;

  /** From the accepted connection to its complete preface (or its first HTTP/1.1 bytes). */
  readonly prefaceTimeoutMs: number;
  /** Time to complete the TLS handshake. Only applies to listeners opened with `listen`. */
  readonly handshakeTimeoutMs: number;
  /** Time to complete a partly received frame or header block. */
  readonly frameTimeoutMs: number;
  /** Time to complete a partly received message, or to send the message of a unary call. */
  readonly messageTimeoutMs: number;
  /** How long the socket may stay blocked for writing. */
  readonly writeTimeoutMs: number;
}

const KiB = 1024;
const MiB = 1024 * KiB;

export const defaultLimits: Limits = {
  // etcd's default request limit (1.5 MiB) and the 512 KiB of overhead it allows the wire.
  maxRequestMessageBytes: 2 * MiB,
  // Finite on purpose; busy etcd clients hold some thousand watch streams on a connection.
  maxConcurrentStreams: 100_000,
  maxServerStreams: 1_000_000,
  maxHeaderListBytes: 64 * KiB,
  // Well above the decoded limit, so that an oversized block usually fails only its call.
  maxHeaderBlockBytes: 256 * KiB,
  // Sixteen full frames; some senders split earlier.
  maxContinuationFrames: 64,
  streamWindowBytes: 256 * KiB,
  connectionWindowBytes: 4 * MiB,
  maxHeldRequestBytes: 256 * MiB,
  concurrentUploadBytes: 32 * MiB,
  streamHighWaterBytes: 256 * KiB,
  connectionQueueBytes: 32 * MiB,
  serverQueueBytes: 256 * MiB,
  maxUnreadControlBytes: 1 * MiB,
  maxAbandonedCalls: 100_000,
  // Thousands of calls can legitimately time out together. A call that got a response earns its reset.
  resets: { burst: 50_000, perSecond: 5_000, perSentFrame: 1 },
  // Allows a hundred such clients at once. An early reset costs one to five microseconds.
  serverResets: { burst: 5_000_000, perSecond: 50_000 },
  settingsFrames: { burst: 1_000, perSecond: 100 },
  // Go clients answer a frame of ours with a window update of some bytes and a PING.
  idleFrames: { burst: 100_000, perSecond: 10_000, perSentFrame: 20 },
  // Inflating and decoding a byte costs up to ten nanoseconds.
  inflatedBytes: { burst: 32_000_000, perSecond: 8_000_000 },
  // A silent peer costs as little before the preface as after it, so this only cleans up dead sockets.
  prefaceTimeoutMs: 120_000,
  // Short, because a caller without a valid certificate gets this far.
  handshakeTimeoutMs: 10_000,
  frameTimeoutMs: 300_000,
  messageTimeoutMs: 600_000,
  // Long enough for a suspended client to resume. Under memory pressure stalled streams are reset sooner.
  writeTimeoutMs: 300_000,
};

/**
 * The part of `maxHeldRequestBytes` up to which large heads and unread HTTP bodies are accepted. They cost a
 * client little and have no timeout, so they must leave room for the messages of others.
 */
export const HELD_SHARE_WITHOUT_TIMEOUT = 0.75;
