/**
 * The time after a quorum has confirmed the leader in which that leader renews leases without asking again.
 *
 * It does not rest on followers waiting before they elect. Any successor was elected after the confirmation
 * was asked for, and for `SUCCESSOR_WAIT_MS` it ends no lease: it restarts every TTL with at least that much
 * added, and no member applies a revocation of its term earlier. So a renewal within the window keeps its
 * promise even if this leader has been deposed. Decision 0035 has the reasons.
 */
import type { Env } from '../env.ts';

const WINDOW_MS = 50;
/** Twice the window, because the members' clocks may run at different rates. */
export const SUCCESSOR_WAIT_MS: number = 2 * WINDOW_MS;

interface Instant {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export class ConfirmationWindow {
  readonly #clock: Pick<Env, 'monotonicMs' | 'wallMs'>;
  /** When the latest confirmation that has succeeded was asked for. */
  #opened: Instant | null = null;
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Pick<Env, 'monotonicMs' | 'wallMs'>) {
    this.#clock = clock;
  }

  /** Both clocks must agree, since the monotonic one stands still while a machine is suspended. */
  get isOpen(): boolean {
    const opened = this.#opened;
    return (
      opened !== null &&
      this.#clock.monotonicMs() - opened.monotonicMs < WINDOW_MS &&
      Math.abs(this.#clock.wallMs() - opened.wallMs) < WINDOW_MS
    );
  }

  /** Whether it is time to ask again, so that the window stays open while renewals keep coming. */
  get isDue(): boolean {
    return this.#clock.monotonicMs() - this.#askedMs >= WINDOW_MS / 2;
  }

  /** Notes that a confirmation is asked for now. @returns what to call if it succeeds */
  ask(): () => void {
    const asked = { monotonicMs: this.#clock.monotonicMs(), wallMs: this.#clock.wallMs() };
    this.#askedMs = asked.monotonicMs;
    return () => {
      this.#opened = asked;
    };
  }

  close(): void {
    this.#opened = null;
  }
}
