/**
 * Rate limits on frames that are legal but cheap to flood with (RFC 9113 §10.5). A peer that exceeds them
 * gets GOAWAY with ENHANCE_YOUR_CALM.
 *
 * - `resets`: streams reset by the peer or because of it (CVE-2023-44487, CVE-2025-8671). A client whose
 *   calls all time out looks the same, so at first only its new streams are refused, each counting as an idle
 *   frame.
 * - `settings`: each costs an acknowledgement and a pass over the streams (CVE-2019-9515).
 * - `idle`: frames that do no useful work (CVE-2019-9512, -9513, -9518). Clients send some in reaction to our
 *   frames, so each frame that we send earns a few.
 * - `inflation`: bytes that compressed requests yield beyond the usual ratio. Only the call fails.
 */
import type { Limits, Rate } from '../limits.ts';

/** The server-wide budget only applies to a connection after this many resets. */
const EXEMPT_RESETS = 20;
/** A SETTINGS frame may visit every stream, so it counts once more for this many of them. */
const STREAMS_PER_SETTINGS_TOKEN = 2_000;

/** Refills only when empty, so the common case is a decrement. Up to twice the burst can therefore pass. */
export class TokenBucket {
  readonly #rate: Rate;
  #tokens: number;
  #filledMs: number;
  #filledFrames = 0;

  constructor(rate: Rate, nowMs: number) {
    this.#rate = rate;
    this.#tokens = rate.burst;
    this.#filledMs = nowMs;
  }

  /** Returns false if no token is left. `sentFrames` is the total of DATA and HEADERS frames sent. */
  take(nowMs: number, sentFrames = 0): boolean {
    if (!this.hasToken(nowMs, sentFrames)) return false;
    this.spend(1);
    return true;
  }

  hasToken(nowMs: number, sentFrames = 0): boolean {
    if (this.#tokens < 1) {
      const { burst, perSecond, perSentFrame = 0 } = this.#rate;
      const earned =
        ((nowMs - this.#filledMs) * perSecond) / 1000 + (sentFrames - this.#filledFrames) * perSentFrame;
      this.#tokens = Math.min(burst, this.#tokens + earned);
      this.#filledMs = nowMs;
      this.#filledFrames = sentFrames;
    }
    return this.#tokens >= 1;
  }

  /** May leave a debt, which is paid off before there are tokens again. */
  spend(tokens: number): void {
    this.#tokens -= tokens;
  }
}

export class FloodGuard {
  readonly idle: TokenBucket;
  readonly inflation: TokenBucket;
  /** Set while the reset budget is exhausted. */
  refusesStreams = false;
  readonly #resets: TokenBucket;
  readonly #serverResets: TokenBucket;
  readonly #settings: TokenBucket;
  /** Streams reset on this connection. */
  #resetCount = 0;

  constructor(limits: Limits, serverResets: TokenBucket, nowMs: number) {
    this.idle = new TokenBucket(limits.idleFrames, nowMs);
    this.inflation = new TokenBucket(limits.inflatedBytes, nowMs);
    this.#resets = new TokenBucket(limits.resets, nowMs);
    this.#serverResets = serverResets;
    this.#settings = new TokenBucket(limits.settingsFrames, nowMs);
  }

  /** Charges a reset caused by the peer. Returns false if it is over budget; new streams are then refused. */
  takeReset(nowMs: number, sentFrames: number): boolean {
    this.#resetCount++;
    if (this.#mayReset(nowMs, sentFrames)) return true;
    this.refusesStreams = true;
    return false;
  }

  /** False from a reset over budget until another one has been earned. */
  admitsStream(nowMs: number, sentFrames: number): boolean {
    this.refusesStreams &&= !this.#mayReset(nowMs, sentFrames);
    return !this.refusesStreams;
  }

  /** Charges a SETTINGS frame on a connection with that many streams. Returns false if it is over budget. */
  takeSettings(nowMs: number, streams: number): boolean {
    if (!this.#settings.hasToken(nowMs)) return false;
    this.#settings.spend(1 + streams / STREAMS_PER_SETTINGS_TOKEN);
    return true;
  }

  #mayReset(nowMs: number, sentFrames: number): boolean {
    const serverHasRoom = this.#serverResets.take(nowMs);
    if (!this.#resets.take(nowMs, sentFrames)) return false;
    return serverHasRoom || this.#resetCount <= EXEMPT_RESETS;
  }
}
