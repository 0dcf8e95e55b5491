/**
 * Halts the connection threads while the main thread hangs, as it does on a disk that never answers.
 *
 * They would otherwise go on answering pings. Clients would then stay, and their watches be silent, instead
 * of moving to another member.
 */
import type { Env, Timer } from '../env.ts';

const BEAT_MS = 1_000;
/** Counted and not timed, since a pause of the whole process is no reason to halt. */
const MAX_MISSED_BEATS = 3;

/** The main thread's end. */
export class Pulse {
  /** One word in shared memory, which changes with each beat. */
  readonly beats = new Int32Array(new SharedArrayBuffer(4));
  #timer: Timer | null = null;

  start(env: Pick<Env, 'setTimer'>): void {
    Atomics.add(this.beats, 0, 1);
    Atomics.notify(this.beats, 0);
    this.#timer = env.setTimer(BEAT_MS, () => this.start(env));
  }

  /** Call it once the threads have ended. */
  stop(): void {
    this.#timer?.cancel();
  }
}

/** A connection thread's end. After some missed beats, it blocks the thread until the next one. */
export function followPulse(beats: Int32Array, env: Pick<Env, 'setTimer'>): void {
  let seen = 0;
  let missed = 0;
  function check(): void {
    const latest = Atomics.load(beats, 0);
    missed = latest === seen ? missed + 1 : 0;
    seen = latest;
    if (missed >= MAX_MISSED_BEATS) Atomics.wait(beats, 0, seen);
    env.setTimer(BEAT_MS, check);
  }
  check();
}
