/**
 * A long-lived message stream to one peer, which reconnects whenever it ends.
 *
 *     waiting ──timer──▶ dialling ──welcome──▶ open
 *        ▲                  │                    │
 *        └──────────────────┴────── end ─────────┘
 *
 * The messages of one turn are sent as one gRPC message, at its end or on `flush`. They are queued while
 * dialling, and dropped between attempts because they would be stale. Every drop is reported.
 *
 * The link pings the peer and closes the connection after `silenceMs` without a pong, long before TCP would
 * notice. Reconnection uses exponential backoff with jitter and rotates through the peer's URLs. When
 * none of them leads to the peer, it is asked to dial back.
 */
import type { Timer } from '../env.ts';
import { PeerError, REFUSAL_STATUS } from './errors.ts';
import { encodeFrames, type Frame, FrameKind, frameMessages, numberFrame, readNumber } from './frames.ts';
import type { Channel } from './handshake.ts';
import type { OutgoingMessage } from './network.ts';
import type { PeerContext, Route } from './options.ts';
import { OutgoingStream } from './outgoing-stream.ts';
import { SendQueue } from './send-queue.ts';

export interface LinkListener {
  /** Messages were dropped, or may have been. */
  onDrop(): void;
  onOpen(route: Route): void;
  /** An attempt failed, or an open stream ended. */
  onDown(error: PeerError, url: string, wasOpen: boolean): void;
  /** After `onDown`, if each of the URLs has answered in turn that nothing listens there. */
  onNoListener(): void;
}

/**
 * The log channel may be silent for this many times as long, since a new one loses the proposals in flight.
 */
const LOG_TIMEOUT_FACTOR = 2;

/** The errors of an attempt that has not reached the peer, so that another route may do better. */
const NOT_REACHED = new Set(['PEER_UNREACHABLE', 'PEER_TIMEOUT', 'PEER_OTHER_CLUSTER', 'PEER_OTHER_MEMBER']);

export class Link {
  readonly #context: PeerContext;
  readonly #channel: Channel;
  readonly #listener: LinkListener;
  readonly #queue: SendQueue;
  #urls: readonly string[] = [];
  #urlIndex = 0;
  /** When the latest attempt began. */
  #dialledMs = 0;
  /** Dials in a row that have not reached a peer that was connected to us, and when the first one began. */
  #missedDials = 0;
  #firstMissMs = 0;
  /** Attempts in a row at which nothing listened. */
  #noListenerDials = 0;
  #isReversed = false;
  #pingsWithoutOffer = 0;
  #stream: OutgoingStream | null = null;
  #retry: Timer | null = null;
  #pingTimer: Timer | null = null;
  /** Attempts since the last connection that lasted. */
  #attempts = 0;
  #openSinceMs: number | null = null;
  #lastPongMs = 0;
  /** The timestamp in the latest ping that was answered. */
  #lastAckedPingMs = 0;
  #pingArmedMs = 0;
  /** When the first ping after a long pause of this process was sent, until it is answered. */
  #resumedMs: number | null = null;
  #flushScheduled = false;
  #lastRefused = false;
  #closed = false;

  constructor(context: PeerContext, channel: Channel, listener: LinkListener) {
    this.#channel = channel;
    this.#context = context;
    this.#listener = listener;
    const { controlQueueBytes, logQueueBytes } = context.limits;
    this.#queue = new SendQueue(channel === 'control' ? controlQueueBytes : logQueueBytes);
  }

  get openSinceMs(): number | null {
    return this.#openSinceMs;
  }

  /** Whether this process has stood still for so long that the peer may have hung up unnoticed. */
  get isInDoubt(): boolean {
    return this.#resumedMs !== null || this.#lateMs() >= this.#context.limits.silenceMs;
  }

  /** Null unless the stream is open. */
  get stream(): OutgoingStream | null {
    return this.#openSinceMs === null ? null : this.#stream;
  }

  /** The route in use or tried next. */
  get route(): Route {
    return { url: this.#urls[this.#urlIndex] ?? '', isReversed: this.#isReversed };
  }

  /** Stays connected when the URL in use is among the new ones. */
  setUrls(urls: readonly string[]): void {
    const current = this.route.url;
    this.#urls = urls;
    this.#urlIndex = Math.max(0, urls.indexOf(current));
    if (urls.includes(current) && (this.#stream !== null || this.#retry !== null)) return;
    this.#attempts = 0;
    this.#stream?.end(new PeerError('PEER_CLOSED', 'the URLs of the peer changed'));
    this.#urlIndex = 0;
    this.#missedDials = 0;
    this.#noListenerDials = 0;
    this.#isReversed = false;
    this.#dialNow();
  }

  /** Skips the backoff, unless the peer refused the last attempt for a lasting reason. */
  retryNow(): void {
    if (this.#retry !== null && !this.#lastRefused) this.#dialNow();
  }

  /** Applies the plain `silenceMs` timeout now. Used when another connection to the peer has timed out. */
  closeIfSilent(): void {
    const { env, limits } = this.#context;
    if (this.#openSinceMs === null || env.monotonicMs() - this.#lastPongMs < limits.silenceMs) return;
    this.#stream?.end(new PeerError('PEER_TIMEOUT', 'no sign of life'));
  }

  send(message: OutgoingMessage): void {
    if (this.#stream === null || !this.#queue.push(message)) {
      this.#dropped(1);
      return;
    }
    if (this.#flushScheduled || !this.#stream.isOpen) return;
    this.#flushScheduled = true;
    queueMicrotask(() => {
      this.#flushScheduled = false;
      this.flush();
    });
  }

  close(): void {
    this.#closed = true;
    this.#retry?.cancel();
    this.#retry = null;
    this.#stream?.end(new PeerError('PEER_CLOSED', 'this side has closed'));
  }

  flush(): void {
    const stream = this.#stream;
    while (stream?.isOpen && stream.hasRoom && !this.#queue.isEmpty) {
      stream.writeParts(frameMessages(this.#queue.take(this.#context.limits.batchBytes)));
    }
  }

  #dialNow(): void {
    this.#retry?.cancel();
    this.#retry = null;
    if (this.#closed || this.#urls.length === 0) return;
    this.#dialledMs = this.#context.env.monotonicMs();
    this.#stream = new OutgoingStream(this.#context, this.route, this.#channel, {
      onOpen: () => this.#onOpen(),
      onFrame: (frame) => this.#onPong(frame),
      onRoom: () => this.flush(),
      onEnd: (error) => this.#onEnd(error),
    });
  }

  #onOpen(): void {
    const { env } = this.#context;
    this.#openSinceMs = env.monotonicMs();
    this.#lastPongMs = this.#openSinceMs;
    this.#lastAckedPingMs = this.#openSinceMs;
    this.#lastRefused = false;
    this.#resumedMs = null;
    this.#armPing();
    this.#listener.onOpen(this.route);
    this.flush();
  }

  #onPong(frame: Frame): void {
    if (frame.kind !== FrameKind.pong) throw new PeerError('PEER_PROTOCOL', 'a frame that is no pong');
    const { env, traffic } = this.#context;
    this.#lastPongMs = env.monotonicMs();
    const pingedMs = readNumber(frame);
    if (this.#resumedMs !== null && pingedMs >= this.#resumedMs) this.#resumedMs = null;
    // The echoed timestamp is untrusted.
    if (this.#channel !== 'control' || !(pingedMs > this.#lastAckedPingMs && pingedMs <= this.#lastPongMs))
      return;
    this.#lastAckedPingMs = pingedMs;
    traffic.observeRoundTrip(this.#lastPongMs - pingedMs);
  }

  #onEnd(error: PeerError): void {
    const { env, limits, traffic } = this.#context;
    const { url } = this.route;
    const wasOpen = this.#openSinceMs !== null;
    this.#noListenerDials = this.#stream?.foundNoListener ? this.#noListenerDials + 1 : 0;
    // Only a connection that lasted resets the backoff, so a flapping one keeps backing off.
    if (wasOpen && env.monotonicMs() - this.#openSinceMs! >= limits.maxReconnectMs) this.#attempts = 0;
    this.#stream = null;
    this.#openSinceMs = null;
    this.#pingTimer?.cancel();
    this.#lastRefused = Object.hasOwn(REFUSAL_STATUS, error.code) && error.code !== 'PEER_BUSY';
    const dropped = this.#queue.clear();
    if (this.#closed) return;
    if (wasOpen && this.#channel === 'control') traffic.disconnects++;
    this.#chooseNextRoute(!wasOpen && NOT_REACHED.has(error.code));
    this.#retry = env.setTimer(this.#isReversed ? 0 : this.#backOff(), () => this.#dialNow());
    this.#dropped(dropped);
    // Messages in flight may have been lost.
    if (wasOpen) this.#listener.onDrop();
    this.#listener.onDown(error, url, wasOpen);
    // One URL may never have worked, and is tried first after a mere reset.
    if (this.#noListenerDials >= Math.max(1, this.#urls.length)) this.#listener.onNoListener();
  }

  /**
   * Only a peer that is heard before and during the misses is asked. Otherwise the fault may be in both
   * directions.
   */
  #chooseNextRoute(hasMissed: boolean): void {
    const offer = this.#context.dialBackOffer();
    const counts = hasMissed && !this.#isReversed && offer !== null && offer.openedMs <= this.#dialledMs;
    this.#missedDials = counts ? this.#missedDials + 1 : 0;
    if (this.#missedDials === 1) this.#firstMissMs = this.#dialledMs;
    const urlCount = Math.max(1, this.#urls.length);
    this.#isReversed = counts && this.#missedDials >= urlCount && offer.heardMs > this.#firstMissMs;
    if (!this.#isReversed) this.#urlIndex = (this.#urlIndex + 1) % urlCount;
  }

  /** @returns the milliseconds until the next attempt */
  #backOff(): number {
    const { env, limits } = this.#context;
    const delayMs = Math.min(limits.maxReconnectMs, limits.reconnectMs * 2 ** Math.min(this.#attempts, 10));
    this.#attempts++;
    return delayMs / 2 + (env.randomInt(1_000) / 1_000) * (delayMs / 2);
  }

  #dropped(count: number): void {
    if (count === 0) return;
    this.#context.traffic.sentFailures += count;
    this.#listener.onDrop();
  }

  /**
   * Whether a reversed control link should start over. Perhaps only this side can dial by now, and only a
   * dialled stream offers the peer to dial back. Call it for each ping.
   */
  #hasLostItsDialler(): boolean {
    const isAlone = this.#isReversed && this.#channel === 'control' && this.#context.dialBackOffer() === null;
    this.#pingsWithoutOffer = isAlone ? this.#pingsWithoutOffer + 1 : 0;
    // At one ping, the peer may just be reconnecting.
    return this.#pingsWithoutOffer > 1;
  }

  /** By how much more than its own interval the next ping is overdue. */
  #lateMs(): number {
    const { env, limits } = this.#context;
    return Math.max(0, env.monotonicMs() - this.#pingArmedMs - 2 * limits.pingIntervalMs);
  }

  #armPing(): void {
    const { env, limits } = this.#context;
    const stream = this.#stream!;
    this.#pingArmedMs = env.monotonicMs();
    this.#pingTimer = env.setTimer(limits.pingIntervalMs, () => {
      // Poll first: if this process was paused, the pong may be waiting in the socket.
      env.afterPoll(() => {
        if (this.#stream !== stream || !stream.isOpen) return;
        const nowMs = env.monotonicMs();
        // No pings were sent during such a pause, so it does not count against the peer.
        const lateMs = this.#lateMs();
        if (lateMs >= limits.silenceMs) this.#resumedMs = nowMs;
        this.#lastPongMs = Math.min(nowMs, this.#lastPongMs + lateMs);
        if (
          nowMs - this.#lastPongMs >=
          limits.silenceMs * (this.#channel === 'log' ? LOG_TIMEOUT_FACTOR : 1)
        ) {
          stream.end(new PeerError('PEER_TIMEOUT', 'no sign of life'));
          return;
        }
        if (this.#hasLostItsDialler()) {
          stream.end(
            new PeerError('PEER_UNREACHABLE', 'the peer that dialled back has lost its own connection'),
          );
          return;
        }
        // Even without room: a link that stays full would otherwise never hear a pong.
        stream.write(encodeFrames([numberFrame(FrameKind.ping, nowMs)]));
        this.#armPing();
      });
    });
  }
}
