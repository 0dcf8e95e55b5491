/**
 * Lets the main thread and the connection threads notice that the other side hangs.
 *
 * The threads halt while the main thread hangs, as it does on a disk that never answers. They would otherwise
 * go on answering pings. Clients would then stay, and their watches be silent, instead of moving to another
 * member. A thread that hangs is reported.
 *
 * Both sides count beats instead of reading a clock, since a pause of the whole process is no hang.
 */
import type { Env, Timer } from '../env.ts';

const BEAT_MS = 1_000;
const MAX_MISSED_BEATS = 3;
/** A thread that leaves so many unanswered is stalled. It may still recover. */
export const STALLED_BEATS = 5;
/** Far more than a thread's longest turn or garbage collection, because a false alarm ends the member. */
export const MAX_UNANSWERED_BEATS = 30;

/** What the main thread and one connection thread share. Each is one word in shared memory. */
export interface PulseWords {
  /** Changes with each beat. */
  readonly beats: Int32Array;
  /** The beats since the connection thread has last reset it. */
  readonly unanswered: Int32Array;
}

interface Follower {
  readonly unanswered: Int32Array;
  readonly onHang: () => void;
  readonly onStall: (() => void) | undefined;
}

/** Whether the thread has left `STALLED_BEATS` unanswered. That ends with its next turn. */
export function isStalled({ unanswered }: PulseWords): boolean {
  return Atomics.load(unanswered, 0) >= STALLED_BEATS;
}

const newWord = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));

/** The main thread's end. */
export class Pulse {
  readonly #beats = newWord();
  readonly #followers: Follower[] = [];
  #timer: Timer | null = null;

  start(env: Pick<Env, 'setTimer'>): void {
    Atomics.add(this.#beats, 0, 1);
    Atomics.notify(this.#beats, 0);
    this.#timer = env.setTimer(BEAT_MS, () => this.start(env));
    for (const { unanswered, onHang, onStall } of this.#followers) {
      const earlier = Atomics.add(unanswered, 0, 1);
      if (earlier + 1 === STALLED_BEATS) onStall?.();
      if (earlier === MAX_UNANSWERED_BEATS) onHang();
    }
  }

  /**
   * @param onHang called once the thread has stopped following, or if it never begins
   * @param onStall called each time that `isStalled` becomes true
   * @returns what the thread must pass to `followPulse`
   */
  addFollower(onHang: () => void, onStall?: () => void): PulseWords {
    const unanswered = newWord();
    this.#followers.push({ unanswered, onHang, onStall });
    return { beats: this.#beats, unanswered };
  }

  /** Call it once the threads have ended. */
  stop(): void {
    this.#timer?.cancel();
  }
}

/** A connection thread's end. After some missed beats, it blocks the thread until the next one. */
export function followPulse({ beats, unanswered }: PulseWords, env: Pick<Env, 'setTimer'>): void {
  let seen = 0;
  let missed = 0;
  function check(): void {
    Atomics.store(unanswered, 0, 0);
    const latest = Atomics.load(beats, 0);
    missed = latest === seen ? missed + 1 : 0;
    seen = latest;
    if (missed >= MAX_MISSED_BEATS) Atomics.wait(beats, 0, seen);
    env.setTimer(BEAT_MS, check);
  }
  check();
}
