/**
 * Lets large bodies begin in turn. Read side by side, a burst of them would fill their budget before one has
 * ended, and some would be refused.
 *
 * A declared length is only a claim, so it gets nobody refused. A full queue that does not move is let
 * through, and all its claims are written off.
 */
import type { Env, Timer } from '../../env.ts';

/** Up to this, a body has been read from its socket anyway. */
const SMALL_BYTES = 64 * 1024;
const MAX_DECLARED_BYTES = 32 * 1024 * 1024;
/** A body that waits holds the first reads from its socket, which are in no budget. */
const MAX_WAITING = 256;
const STALL_MS = 5_000;

export class UploadQueue {
  /** The bodies that are being read and whose claims count. */
  readonly #reading = new Set<() => void>();
  /** The sum of those claims. */
  #declaredBytes = 0;
  /** Oldest first. */
  readonly #waiting = new Set<() => void>();
  #stallTimer: Timer | null = null;

  /**
   * Calls `read` when it is the turn of a body of `bytes`.
   * @returns a function to call once, when the body has ended or is given up
   */
  enter(bytes: number, env: Pick<Env, 'setTimer'>, read: () => void): () => void {
    if (!(bytes > SMALL_BYTES) || this.#waiting.size >= MAX_WAITING) {
      read();
      return () => {};
    }
    const begin = (): void => {
      this.#waiting.delete(begin);
      this.#reading.add(begin);
      this.#declaredBytes += bytes;
      this.#stopTimer();
      read();
    };
    this.#waiting.add(begin);
    this.#admit(env);
    return () => {
      this.#waiting.delete(begin);
      if (this.#reading.delete(begin)) this.#declaredBytes -= bytes;
      this.#admit(env);
    };
  }

  #admit(env: Pick<Env, 'setTimer'>): void {
    for (const begin of this.#waiting) {
      if (this.#declaredBytes >= MAX_DECLARED_BYTES) break;
      begin();
    }
    if (this.#declaredBytes < MAX_DECLARED_BYTES) this.#stopTimer();
    else this.#stallTimer ??= env.setTimer(STALL_MS, () => this.#writeOff());
  }

  #writeOff(): void {
    this.#stallTimer = null;
    for (const begin of this.#waiting) begin();
    this.#reading.clear();
    this.#declaredBytes = 0;
  }

  #stopTimer(): void {
    this.#stallTimer?.cancel();
    this.#stallTimer = null;
  }
}
