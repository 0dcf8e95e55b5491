/** The clock that drives raft's heartbeats and elections. It can be slowed for a while. */
import type { Env, Timer } from '../env.ts';

/** An election timeout has five ticks at least, so these heartbeats satisfy a member at full speed too. */
const SLOW_FACTOR = 3;
const MAX_SLOW_MS = 30_000;

export interface Tick {
  readonly nowMs: number;
  /** Raft is not told of it, since its clock has been slowed. */
  readonly isSkipped: boolean;
  /** By more than one interval. */
  readonly isLate: boolean;
}

type Clock = Pick<Env, 'setTimer' | 'afterPoll' | 'monotonicMs'>;

export class Ticker {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  readonly #onTick: (tick: Tick) => void;
  #timer: Timer | null = null;
  #lastMs = Number.POSITIVE_INFINITY;
  #slowTicksLeft = 0;
  #isStopped = false;

  constructor(clock: Clock, intervalMs: number, onTick: (tick: Tick) => void) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#onTick = onTick;
  }

  start(): void {
    // After the poll, so that messages which arrived during a long turn are read before a timeout is judged.
    this.#timer = this.#clock.setTimer(this.#intervalMs, () => this.#clock.afterPoll(() => this.#tick()));
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Skips two ticks in three for that much longer, and for 30 s at most. */
  slowFor(durationMs: number): void {
    const totalMs = Math.min(this.#slowTicksLeft * this.#intervalMs + durationMs, MAX_SLOW_MS);
    // A multiple of the factor, so that the next tick, with the overdue heartbeat, is not skipped.
    this.#slowTicksLeft = SLOW_FACTOR * Math.ceil(totalMs / this.#intervalMs / SLOW_FACTOR);
  }

  #tick(): void {
    if (this.#isStopped) return;
    this.start();
    const isSkipped = this.#slowTicksLeft % SLOW_FACTOR !== 0;
    if (this.#slowTicksLeft > 0) this.#slowTicksLeft--;
    const nowMs = this.#clock.monotonicMs();
    const isLate = nowMs - this.#lastMs > 2 * this.#intervalMs;
    this.#lastMs = nowMs;
    this.#onTick({ nowMs, isSkipped, isLate });
  }
}
