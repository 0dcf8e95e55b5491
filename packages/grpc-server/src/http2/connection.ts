/**
 * One server-side HTTP/2 connection: its streams, its limits and its shutdown.
 *
 *     socket ─▶ FrameReader ─▶ Receiver ─▶ Stream ─▶ StreamConsumer (gRPC call, HTTP exchange)
 *     socket ◀─ FrameWriter ◀─ SendQueue ◀─ Stream ◀─┘
 *
 * The connection owns these parts. None of them imports it: each declares the interface that it needs. Input
 * arrives through `receive` and `tick`, and output is collected until the turn's `flush`, or `flushEarly`.
 *
 * The phases are `open`, `draining` (GOAWAY sent, calls continue), `ending` (last bytes being sent, input
 * dropped) and `closed`.
 */

import type { FieldPair } from '../hpack/encoder.ts';
import { HpackEncoder } from '../hpack/encoder.ts';
import { RecurringBlocks } from '../hpack/recurring-blocks.ts';
import type { Limits } from '../limits.ts';
import type { ConnectionEnd, Keepalive, RefusalReason } from '../options.ts';
import type { PeerInfo } from '../peer.ts';
import type { Counters } from '../stats.ts';
import { capacityRefusal } from './admission.ts';
import { CallLane } from './call-lane.ts';
import { ConnectionError, type StreamError } from './errors.ts';
import { FloodGuard, type TokenBucket } from './flood-guard.ts';
import { DEFAULT_WINDOW_BYTES } from './flow-control.ts';
import { CLIENT_PREFACE, DEFAULT_MAX_FRAME_BYTES, ErrorCode } from './frame.ts';
import { FrameReader } from './frame-reader.ts';
import { FrameWriter } from './frame-writer.ts';
import { KeepaliveState } from './keepalive.ts';
import { LINGER_MS, Lifetime } from './lifetime.ts';
import { BANDWIDTH_PROBE, ConnectionProbes, type ProbePacer } from './probe-pacer.ts';
import type { ReassemblyPool } from './reassembly-pool.ts';
import { Receiver, type ReceiverHost } from './receiver.ts';
import type { RequestHead } from './request-head.ts';
import { SendQueue } from './send-queue.ts';
import { type PeerSettings, Setting } from './settings.ts';
import { collectStalledStreams } from './stalled-streams.ts';
import { type CloseReason, type FieldBlock, Stream, type StreamConsumer, type StreamHost } from './stream.ts';
import { afterReceivedEnd, afterSentEnd, canReceive, StreamState } from './stream-state.ts';
import { StreamTable } from './stream-table.ts';
import type { Wire } from './wire.ts';

/** What connections of one server share. */
export interface ConnectionHost {
  readonly limits: Limits;
  readonly keepalive: Keepalive;
  readonly counters: Counters;
  readonly reassemblyPool: ReassemblyPool;
  /** The server-wide budget for stream resets. */
  readonly resets: TokenBucket;
  /** The blocks that a numeric `FieldBlock` refers to. */
  readonly recurringFields: readonly (readonly FieldPair[])[];
  readonly probes: ProbePacer;
  monotonicMs(): number;
  /** Calls `connection.flush` at the end of this turn. */
  scheduleFlush(connection: Connection): void;
  /** Returns the stream's consumer, or undefined if it has already been answered and ended. */
  openStream(stream: Stream, head: RequestHead): StreamConsumer | undefined;
  /** Answers a request whose header list exceeds the limit, and ends the stream. */
  refuseLargeHead(stream: Stream, listBytes: number): void;
  /** Reports that a peer hit a limit or broke the protocol. */
  refused(reason: RefusalReason, peer: PeerInfo): void;
  connectionClosed(connection: Connection, end: Omit<ConnectionEnd, 'peer'> | undefined): void;
}

type Phase = 'open' | 'draining' | 'ending' | 'closed';

/** How much the peer may send while the connection lingers. */
const LINGER_BYTES = 1024 * 1024;
/** About 4 MiB, twice what a socket can bring in a turn, so that a watcher keeps up on a busy server. */
const MAX_WRITES_PER_TURN = 16;
/** So many responses are worth a write before the turn ends: if no more are expected, and in any case. */
const EARLY_RESPONSES = { ofEndedRun: 12, always: 48 };
/** See `GrpcServerOptions.isExpress`. */
const EXPRESS_SHARE = 1 / 8;
/** A peer that reads this much more in a tick than it is given will soon have freed its memory. */
const MIN_GAIN_BYTES = 256 * 1024;
/** Payload of our keepalive PING, and of the one that follows a first GOAWAY. */
const KEEPALIVE_PING = Buffer.from('quorate?', 'latin1');
const DRAIN_PING = Buffer.from('going...', 'latin1');
/**
 * Asks a peer with a full lane whether it still reads. The answer follows the window updates that are due.
 */
const READING_PING = Buffer.from('reading?', 'latin1');
/** A window that has been shut for less may be about to open, whatever that answer says. */
const MIN_SHUT_MS = 100;

export class Connection implements ReceiverHost, StreamHost {
  readonly host: ConnectionHost;
  readonly limits: Limits;
  readonly peer: PeerInfo;
  readonly #writer: FrameWriter;
  readonly sender: SendQueue;
  readonly #encoder = new HpackEncoder();
  readonly #guard: FloodGuard;
  readonly #keepalive: KeepaliveState;
  readonly #lifetime: Lifetime;
  readonly #probes: ConnectionProbes;
  readonly streams = new StreamTable<Stream>();
  /** The clock, cached at the start of the current event. */
  nowMs: number;
  /** Streams that still count: open ones, and closed ones whose handlers have not ended. */
  #runningStreams = 0;
  /** See `grpc/nested-calls.ts`. Those whose handlers have not ended. */
  #nestedCalls = 0;
  readonly lane: CallLane;
  readonly expressLane: CallLane;

  readonly #wire: Wire;
  readonly #reader: FrameReader;
  readonly #receiver: Receiver;
  readonly #recurring: RecurringBlocks;
  #phase: Phase = 'open';
  #flushScheduled = false;
  /** Complete responses in `#writer`. */
  #unwrittenResponses = 0;
  /** Bytes of control frames that the socket has not accepted yet. */
  #unreadControlBytes = 0;
  /** The same of header blocks, which flow control does not hold back either. */
  #unreadHeadBytes = 0;
  #lingerBytes = LINGER_BYTES;
  #end: Omit<ConnectionEnd, 'peer'> | undefined;

  // Start times for the timeouts; 0 while one is not running.
  #incompleteSinceMs: number;
  #blockedSinceMs = 0;
  #idleSinceMs: number;
  /** When the unanswered `READING_PING` was sent; 0 if there is none. */
  #readingPingMs = 0;

  /** @param ageFactor jitter in [0.9, 1.1), so that connections opened together do not expire together */
  constructor(host: ConnectionHost, wire: Wire, peer: PeerInfo, ageFactor: number) {
    this.host = host;
    this.#writer = new FrameWriter();
    this.peer = peer;
    this.limits = host.limits;
    this.lane = new CallLane(host, host.limits.connectionQueueBytes);
    this.expressLane = new CallLane(host, EXPRESS_SHARE * host.limits.connectionQueueBytes);
    this.#wire = wire;
    this.nowMs = host.monotonicMs();
    this.#idleSinceMs = this.nowMs;
    this.#incompleteSinceMs = this.nowMs;
    this.#lifetime = new Lifetime(host.keepalive, ageFactor, this.nowMs);
    this.#guard = new FloodGuard(host.limits, host.resets, this.nowMs);
    this.#keepalive = new KeepaliveState(host.keepalive, this.nowMs);
    this.#probes = new ConnectionProbes(host, () => {
      if (!this.isClosing) this.#acknowledgePing(BANDWIDTH_PROBE);
    });
    this.sender = new SendQueue(
      {
        currentMs: () => this.nowMs,
        wantFlush: () => this.#wantFlush(),
        sentEnd: (stream) => this.#sentEnd(stream),
        writeTrailers: (stream, block) => this.#writeBlock(stream, block, true),
      },
      this.#writer,
      host.counters,
      host.limits.streamHighWaterBytes,
    );
    this.#recurring = new RecurringBlocks(this.#encoder, host.recurringFields);
    this.#receiver = new Receiver(this);
    this.#reader = new FrameReader(this.#receiver, DEFAULT_MAX_FRAME_BYTES, host.reassemblyPool);
    this.#sendPreface();
  }

  /**
   * §3.4: "The server connection preface consists of a potentially empty SETTINGS frame [...] that MUST be
   * the first frame".
   */
  #sendPreface(): void {
    const { maxConcurrentStreams, streamWindowBytes, maxHeaderListBytes, connectionWindowBytes } =
      this.limits;
    this.#writer.settings([
      Setting.MAX_CONCURRENT_STREAMS,
      Math.min(maxConcurrentStreams, 0xffffffff),
      Setting.INITIAL_WINDOW_SIZE,
      streamWindowBytes,
      Setting.MAX_HEADER_LIST_SIZE,
      maxHeaderListBytes,
    ]);
    if (connectionWindowBytes > DEFAULT_WINDOW_BYTES) {
      this.#writer.windowUpdate(0, connectionWindowBytes - DEFAULT_WINDOW_BYTES);
    }
    this.#wantFlush();
  }

  get phase(): Phase {
    return this.#phase;
  }

  get isGoingAway(): boolean {
    return this.#phase !== 'open';
  }

  /** Whether incoming data is dropped. */
  get isClosing(): boolean {
    return this.#phase === 'ending' || this.#phase === 'closed';
  }

  // ── Input ────────────────────────────────────────────────────────────────────────────────────────────────

  /** Bytes from the socket. */
  receive(chunk: Buffer): void {
    this.nowMs = this.host.monotonicMs();
    this.host.counters.receivedBytesTotal += chunk.length;
    if (this.isClosing) {
      this.#lingerBytes -= chunk.length;
      if (this.#lingerBytes < 0) this.#close();
      return;
    }
    this.#keepalive.received(this.nowMs);
    const framesBefore = this.#reader.frames;
    try {
      this.#reader.push(chunk);
    } catch (error) {
      if (!(error instanceof ConnectionError)) throw error;
      this.fail(error);
      return;
    }
    const { awaitsPreface, awaitsFrame, frames } = this.#reader;
    const { awaitsBlock } = this.#receiver;
    if (!(awaitsPreface || awaitsFrame || awaitsBlock)) this.#incompleteSinceMs = 0;
    // On a busy link every read may end within a frame, but not within the same one.
    else if (frames > framesBefore && !awaitsBlock) this.#incompleteSinceMs = this.nowMs;
    else this.#incompleteSinceMs ||= this.nowMs;
  }

  /** Called when the socket has drained. */
  drained(): void {
    if (this.#phase === 'closed') return;
    this.nowMs = this.host.monotonicMs();
    this.sender.blocked = false;
    this.#blockedSinceMs = 0;
    this.#socketTookAll();
    this.flush();
  }

  #socketTookAll(): void {
    this.#unreadControlBytes = 0;
    this.#unreadHeadBytes = 0;
  }

  /** The socket has ended, from the other side or by an error. */
  socketClosed(): void {
    if (this.#phase === 'open' && this.streams.size > 0)
      this.#end ??= { kind: 'socket', reason: 'the connection was lost' };
    this.#close();
  }

  /** Checks all timeouts. Called about once a second. */
  tick(nowMs: number): void {
    this.nowMs = nowMs;
    if (this.#phase === 'ending') {
      if (this.#lifetime.hasLingered(nowMs)) this.#close();
      return;
    }
    if (this.#blockedSinceMs > 0 && nowMs - this.#blockedSinceMs >= this.limits.writeTimeoutMs) {
      this.#closeForTimeout('the peer does not read', 'writeTimeoutMs');
      return;
    }
    if (this.#incompleteSinceMs > 0) {
      const isPreface = this.#reader.awaitsPreface;
      const limitMs = isPreface ? this.limits.prefaceTimeoutMs : this.limits.frameTimeoutMs;
      if (nowMs - this.#incompleteSinceMs >= limitMs) {
        if (isPreface) this.#closeForTimeout('the preface does not come', 'prefaceTimeoutMs');
        else this.#closeForTimeout('a frame stays incomplete', 'frameTimeoutMs');
        return;
      }
    }
    const action = this.#keepalive.tick(nowMs);
    if (action === 'dead') {
      this.#closeForTimeout('keepalive: the peer does not answer', 'keepalive');
      return;
    }
    if (action === 'ping') this.#sendPing(KEEPALIVE_PING);
    const isGaining = this.sender.takeGainedBytes() >= MIN_GAIN_BYTES;
    for (const stream of this.streams.values()) {
      // Among thousands of streams, each waits seconds for its turn.
      if (isGaining && stream.isReady) stream.stalledSinceMs = 0;
      if (stream.state === StreamState.HALF_CLOSED_LOCAL) {
        if (nowMs - stream.answeredMs >= LINGER_MS) this.#resetAfterResponse(stream);
        continue;
      }
      if (nowMs - stream.consumer.waitingSinceMs < this.limits.messageTimeoutMs) continue;
      this.host.refused('messageTimeoutMs', this.peer);
      stream.consumer.onMessageTimeout();
    }
    this.#tickAge(nowMs);
    this.#advanceLanes();
    this.#askIfReading();
  }

  #askIfReading(): void {
    if (this.#readingPingMs > 0 || this.isClosing || !(this.lane.isFull || this.expressLane.isFull)) return;
    this.#readingPingMs = this.nowMs;
    this.#sendPing(READING_PING);
  }

  /** The peer has read all that we sent, so a window that is still shut waits for a client behind it. */
  #setStalledAside(): void {
    if (this.#readingPingMs === 0) return;
    const sinceMs = this.#readingPingMs - MIN_SHUT_MS;
    this.#readingPingMs = 0;
    for (const stream of this.streams.values()) this.sender.setAsideIfStalled(stream, sinceMs);
    this.#wantFlush();
  }

  #tickAge(nowMs: number): void {
    if (this.#phase === 'open') {
      const idleSinceMs = this.#runningStreams === 0 ? this.#idleSinceMs : null;
      if (this.#lifetime.shouldDrain(nowMs, idleSinceMs, this.#receiver.lastStreamId)) this.drain();
    } else if (this.#phase === 'draining') {
      if (this.#lifetime.isSecondGoawayDue(nowMs)) this.#finishDrain();
      if (this.#lifetime.isGraceOver(nowMs)) this.destroy();
    }
  }

  // ── Streams ──────────────────────────────────────────────────────────────────────────────────────────────

  acceptStream(streamId: number, sendWindowBytes: number, headBytes: number): Stream | undefined {
    const refusal = this.#streamRefusal(headBytes);
    if (refusal !== undefined) {
      // §5.1.2 allows PROTOCOL_ERROR or REFUSED_STREAM. The latter tells the client that it may retry.
      this.#refuseStream(streamId, ErrorCode.REFUSED_STREAM, refusal);
      this.chargeIdle();
      return undefined;
    }
    const stream = new Stream(this, streamId, sendWindowBytes, this.limits.streamWindowBytes);
    stream.headBytes = headBytes;
    this.host.counters.heldRequestBytes += headBytes;
    this.streams.add(stream.id, stream);
    this.#runningStreams++;
    this.host.counters.streams++;
    this.host.counters.streamsTotal++;
    return stream;
  }

  admitNestedCall(): boolean {
    const isFull = this.streams.size + this.#nestedCalls >= this.limits.maxConcurrentStreams;
    // A connection with few streams is assured of more, but not of so many calls within them.
    const { counters } = this.host;
    if (isFull || counters.streams >= this.limits.maxServerStreams || this.#streamRefusal(0) !== undefined)
      return false;
    this.#nestedCalls++;
    counters.streams++;
    return true;
  }

  nestedCallDone(): void {
    this.#nestedCalls--;
    this.host.counters.streams--;
  }

  receivedRequest(stream: Stream, head: RequestHead): boolean {
    const consumer = this.host.openStream(stream, head);
    if (consumer === undefined) return false;
    stream.consumer = consumer;
    return true;
  }

  receivedOversizedRequest(stream: Stream, listBytes: number): void {
    this.host.refuseLargeHead(stream, listBytes);
  }

  receivedReset(stream: Stream): void {
    this.host.counters.resetsReceivedTotal++;
    this.#abandon(stream, 'reset');
    this.#chargeReset();
  }

  /** The peer's side of the stream has ended (§5.1). */
  receivedEnd(stream: Stream): void {
    stream.state = afterReceivedEnd(stream.state);
    if (stream.closed) this.#streamClosed(stream);
  }

  /** Our side of the stream has ended. */
  #sentEnd(stream: Stream): void {
    const isEarly = canReceive(stream.state);
    stream.state = afterSentEnd(stream.state);
    if (!isEarly) this.#streamClosed(stream);
    else if (stream.lingers) stream.answeredMs = this.nowMs;
    else this.#resetAfterResponse(stream);
    this.#unwrittenResponses++;
    this.flushEarly(EARLY_RESPONSES.always);
  }

  /**
   * §8.1: "A server MAY request that the client abort transmission of a request without error by sending a
   * RST_STREAM with an error code of NO_ERROR after sending a complete response".
   */
  #resetAfterResponse(stream: Stream): void {
    this.#receiver.tolerate(stream.id);
    this.#writer.rstStream(stream.id, ErrorCode.NO_ERROR);
    stream.state = StreamState.CLOSED;
    this.#streamClosed(stream);
    this.#wantFlush();
  }

  #streamClosed(stream: Stream): void {
    this.streams.delete(stream.id);
    stream.lane.cancel(stream.id);
    if (stream.released) this.#streamDone(stream);
    if (this.#phase === 'draining') this.#maybeEndDrain();
  }

  /** The handler of a stream has ended. */
  streamReleased(stream: Stream): void {
    if (stream.closed) this.#streamDone(stream);
  }

  #streamDone({ headBytes }: Stream): void {
    this.host.counters.heldRequestBytes -= headBytes;
    this.#runningStreams--;
    this.host.counters.streams--;
    if (this.#runningStreams === 0) this.#idleSinceMs = this.nowMs;
  }

  /** Ends a stream early, from our side. */
  resetStream(stream: Stream, code: ErrorCode): void {
    this.#receiver.tolerate(stream.id);
    this.#writer.rstStream(stream.id, code);
    this.host.counters.resetsSentTotal++;
    this.#countControlFrame(13);
    this.#abandon(stream, 'refused');
  }

  /** Closes a stream that has been reset by either side. Sends nothing. */
  #abandon(stream: Stream, reason: CloseReason): void {
    // Sending its reset may have closed the connection, and all streams with it.
    if (stream.closed) return;
    stream.state = StreamState.CLOSED;
    this.sender.drop(stream);
    this.#streamClosed(stream);
    stream.consumer.onClosed(reason);
  }

  /** Handles a stream error (§5.4.2). */
  failStream(error: StreamError): void {
    this.#chargeReset();
    if (this.isClosing) return;
    const stream = this.streams.get(error.streamId);
    if (stream === undefined) {
      this.#refuseStream(error.streamId, error.code, 'protocol');
      return;
    }
    this.host.refused('protocol', this.peer);
    this.resetStream(stream, error.code);
  }

  /** Resets a stream that was never opened or is already closed. */
  #refuseStream(streamId: number, code: ErrorCode, reason: RefusalReason): void {
    this.host.refused(reason, this.peer);
    this.#receiver.tolerate(streamId);
    this.#writer.rstStream(streamId, code);
    this.host.counters.resetsSentTotal++;
    this.#countControlFrame(13);
  }

  #chargeReset(): void {
    if (!this.#guard.takeReset(this.nowMs, this.sender.sentFrames)) this.chargeIdle();
  }

  /** Charges a frame that does no useful work. */
  chargeIdle(): void {
    if (this.#guard.idle.take(this.nowMs, this.sender.sentFrames)) return;
    if (this.#guard.refusesStreams) this.closeForAbuse('too many streams are reset', 'resets');
    else this.closeForAbuse('too many frames that do nothing', 'idleFrames');
  }

  chargeSettings(): void {
    if (!this.#guard.takeSettings(this.nowMs, this.streams.size))
      this.closeForAbuse('too many SETTINGS', 'settingsFrames');
  }

  get inflation(): TokenBucket {
    return this.#guard.inflation;
  }

  /** The reason to refuse a new stream, if any. */
  #streamRefusal(headBytes: number): RefusalReason | undefined {
    if (!this.#guard.admitsStream(this.nowMs, this.sender.sentFrames)) return 'resets';
    if (this.#unreadHeadBytes > this.limits.maxUnreadControlBytes) return 'maxUnreadControlBytes';
    return capacityRefusal(
      this.limits,
      this.host.counters,
      this.streams.size,
      this.#runningStreams,
      headBytes,
    );
  }

  /** Collects the streams that have been stalled since before `beforeMs`. */
  collectStalled(beforeMs: number, into: Stream[]): void {
    const stalledSinceMs = this.sender.window.available > 0 ? this.#blockedSinceMs : this.nowMs;
    collectStalledStreams(this.streams, stalledSinceMs, beforeMs, into);
  }

  #advanceLanes(): void {
    this.expressLane.advance();
    this.lane.advance();
  }

  // ── Output ───────────────────────────────────────────────────────────────────────────────────────────────

  get hasSentAll(): boolean {
    const { destroyed, writableLength } = this.peer.socket;
    return this.sender.queuedBytes === 0 && this.#writer.length === 0 && writableLength === 0 && !destroyed;
  }

  #wantFlush(): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    this.host.scheduleFlush(this);
  }

  /** Sends this turn's output in one socket write, or in several if there is much. */
  flush(): void {
    this.#flushScheduled = false;
    if (this.#phase === 'closed') return;
    this.#writeOnce();
    for (let writes = 1; writes < MAX_WRITES_PER_TURN && this.sender.hasWork; writes++) this.#writeOnce();
    if (this.#phase === 'ending') this.#wire.end();
    else if (this.sender.hasWork) this.#wantFlush();
  }

  /** Sends a run of responses before the turn ends. The peer can then work while the others are answered. */
  flushEarly(minResponses = EARLY_RESPONSES.ofEndedRun): void {
    if (this.#unwrittenResponses >= minResponses && this.#phase === 'open') this.#write();
  }

  #writeOnce(): void {
    this.sender.fill();
    this.#advanceLanes();
    this.#write();
  }

  #write(): void {
    this.#unwrittenResponses = 0;
    this.#probes.sent(this.#writer.length);
    if (this.#writer.length > 0) {
      const { counters } = this.host;
      counters.sentBytesTotal += this.#writer.length;
      counters.writesTotal++;
      if (this.#writer.flushTo(this.#wire)) {
        this.#socketTookAll();
      } else {
        this.sender.blocked = true;
        this.#blockedSinceMs ||= this.nowMs;
      }
    }
  }

  /** Sends a response's first field section. */
  sendHead(stream: Stream, block: FieldBlock, endStream: boolean): void {
    this.#writeBlock(stream, block, endStream);
    if (endStream) this.#sentEnd(stream);
    this.#wantFlush();
  }

  #writeBlock(stream: Stream, block: FieldBlock, endStream: boolean): void {
    let bytes = typeof block === 'number' ? this.#recurring.encode(block) : block;
    // RFC 7541 §4.2: a change of the table's size is announced at the beginning of the next block.
    if (this.#encoder.updatePending) bytes = Buffer.concat([this.#encoder.takeUpdate(), bytes]);
    this.#writer.headers(stream.id, bytes, endStream);
    this.#unreadHeadBytes += bytes.length;
    this.sender.sentFrames++;
  }

  sendWindowUpdate(streamId: number, increment: number): void {
    this.#writer.windowUpdate(streamId, increment);
    this.#countControlFrame(13);
  }

  increaseWindow(stream: Stream | undefined, bytes: number): boolean {
    if (!(stream?.sendWindow ?? this.sender.window).increase(bytes)) return false;
    if (stream !== undefined) this.sender.windowOpened(stream);
    if (this.sender.hasWork) this.#wantFlush();
    return true;
  }

  receivedSettings(settings: PeerSettings): void {
    this.#encoder.setPeerTableSize(settings.headerTableBytes);
    this.#writer.maxFrameBytes = settings.maxFrameBytes;
    this.#probes.windowBytes = settings.initialWindowBytes;
    this.#writer.settingsAck();
    this.#countControlFrame(9);
  }

  receivedPing(opaque: Uint8Array, isAck: boolean): void {
    if (isAck) {
      if (this.#phase === 'draining' && DRAIN_PING.equals(opaque)) this.#finishDrain();
      else if (READING_PING.equals(opaque)) this.#setStalledAside();
      return;
    }
    this.host.counters.pingsReceivedTotal++;
    if (!this.#keepalive.clientPing(this.nowMs, this.streams.size > 0, this.sender.sentFrames)) {
      this.closeForAbuse('too_many_pings', 'keepalive');
      return;
    }
    if (BANDWIDTH_PROBE.equals(opaque)) this.#probes.received(this.nowMs, this.sender.queuedBytes > 0);
    else this.#acknowledgePing(opaque);
  }

  #acknowledgePing(opaque: Uint8Array): void {
    this.#writer.ping(opaque, true);
    this.#countControlFrame(17);
  }

  #sendPing(opaque: Uint8Array): void {
    this.#writer.ping(opaque, false);
    this.#countControlFrame(17);
  }

  /** Counts a control frame. A peer that does not read them is disconnected (CVE-2019-9512, -9514, -9515). */
  #countControlFrame(frameBytes: number): void {
    this.#unreadControlBytes += frameBytes;
    this.#wantFlush();
    if (this.sender.blocked && this.#unreadControlBytes > this.limits.maxUnreadControlBytes) {
      this.#closeForTimeout('the peer does not read our answers', 'maxUnreadControlBytes');
    }
  }

  // ── Shutdown ─────────────────────────────────────────────────────────────────────────────────────────────

  /** Handles a connection error: sends GOAWAY and closes (§5.4.1). */
  fail(error: ConnectionError): void {
    if (this.isClosing) return;
    this.host.counters.protocolErrorsTotal++;
    this.host.refused('protocol', this.peer);
    this.#end = { kind: 'error', reason: error.message };
    this.#closeWithGoaway(error.code, error.message);
  }

  /** Closes with ENHANCE_YOUR_CALM. The reason is sent, because gRPC clients act on `too_many_pings`. */
  closeForAbuse(reason: string, limit: RefusalReason): void {
    if (this.isClosing) return;
    this.host.refused(limit, this.peer);
    this.host.counters.abuseTotal++;
    this.#end = { kind: 'abuse', reason };
    this.#closeWithGoaway(ErrorCode.ENHANCE_YOUR_CALM, reason);
  }

  /**
   * Starts a graceful shutdown (§6.8). The first GOAWAY carries the maximum stream id; a round trip later, a
   * second one names the last stream that will be served.
   */
  drain(): void {
    if (this.#phase !== 'open') return;
    this.#phase = 'draining';
    this.#lifetime.beganDraining(this.nowMs);
    this.#writer.goaway(2 ** 31 - 1, ErrorCode.NO_ERROR, '');
    this.#sendPing(DRAIN_PING);
    for (const stream of this.streams.values()) stream.consumer.onGoaway?.();
  }

  /** The second GOAWAY: streams above the highest one seen will not be served. */
  #finishDrain(): void {
    if (this.#phase !== 'draining' || this.#receiver.refusesNew) return;
    this.#receiver.refusesNew = true;
    this.#writer.goaway(this.#receiver.lastStreamId, ErrorCode.NO_ERROR, '');
    this.#wantFlush();
    this.#maybeEndDrain();
  }

  #maybeEndDrain(): void {
    if (this.#receiver.refusesNew && this.streams.size === 0 && this.#phase === 'draining')
      this.#beginEnding();
  }

  /** Ends the connection at once, without a reason for the log. */
  destroy(): void {
    this.#close();
  }

  #closeWithGoaway(code: ErrorCode, reason: string): void {
    this.#writer.goaway(this.#receiver.lastStreamId, code, reason);
    this.#endStreams();
    this.#beginEnding();
    // Flush now, before further input from the peer can close the socket.
    this.flush();
  }

  #beginEnding(): void {
    this.#phase = 'ending';
    this.#lifetime.beganEnding(this.nowMs);
    this.#wantFlush();
  }

  #closeForTimeout(reason: string, limit: RefusalReason): void {
    if (this.#phase === 'closed') return;
    this.host.refused(limit, this.peer);
    this.host.counters.timeoutsTotal++;
    this.#end = { kind: 'timeout', reason };
    this.#close();
  }

  #close(): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'closed';
    this.#wire.destroy();
    this.#endStreams();
    this.host.connectionClosed(this, this.#end);
  }

  #endStreams(): void {
    for (const stream of [...this.streams.values()]) this.#abandon(stream, 'connection');
  }
}

/** Whether these first bytes are consistent with the HTTP/2 preface. */
export function looksLikeHttp2(bytes: Uint8Array): boolean {
  const length = Math.min(bytes.length, 16);
  return CLIENT_PREFACE.compare(bytes, 0, length, 0, length) === 0;
}
