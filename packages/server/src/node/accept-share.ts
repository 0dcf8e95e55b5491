/**
 * Gives new connections a fair share of a busy event loop.
 *
 * libuv accepts one connection per listener and turn. With turns of 10 ms, the 3,000 clients of a failed
 * member would queue for half a minute, and health probes behind them. So while each poll brings a
 * connection, the work that is due after the poll is held back, which makes the turns short. A hold lasts no
 * longer than that work took the last time, so a flood of connections gets at most half of a busy member's
 * time. TLS handshakes do not count as such work: accepting faster would only pile them up.
 */
import type { Env } from '../env.ts';

/** Well below a heartbeat interval. */
const MAX_HOLD_MS = 10;
/** A further poll takes about as long. */
const MIN_HOLD_MS = 0.25;

type Loop = Pick<Env, 'monotonicMs' | 'afterPoll'>;

export class AcceptShare {
  readonly #loop: Loop;
  /** Null unless work is being held back. */
  #held: (() => void)[] | null = null;
  #hasAccepted = false;
  /** How long the work took that was held back last. */
  #workMs = 0;

  constructor(loop: Loop) {
    this.#loop = loop;
  }

  /** As `Env.afterPoll`, in the same order, but possibly after further polls. */
  afterPoll(callback: () => void): void {
    this.#loop.afterPoll(() => {
      if (this.#held === null) callback();
      else this.#held.push(callback);
    });
  }

  /** Reports a new connection. More may be waiting behind it. */
  accepted(): void {
    this.#hasAccepted = true;
    if (this.#held !== null) return;
    this.#held = [];
    const holdMs = this.#workMs < MIN_HOLD_MS ? 0 : Math.min(MAX_HOLD_MS, this.#workMs);
    // From the end of this poll, which may be long with the requests of other clients.
    this.#loop.afterPoll(() => this.#holdUntil(this.#loop.monotonicMs() + holdMs));
  }

  #holdUntil(endMs: number): void {
    const goesOn = this.#hasAccepted && this.#loop.monotonicMs() < endMs;
    this.#hasAccepted = false;
    if (goesOn) this.#loop.afterPoll(() => this.#holdUntil(endMs));
    else this.#release();
  }

  #release(): void {
    const held = this.#held!;
    this.#held = null;
    const startedMs = this.#loop.monotonicMs();
    for (const callback of held) callback();
    this.#workMs = this.#loop.monotonicMs() - startedMs;
  }
}
