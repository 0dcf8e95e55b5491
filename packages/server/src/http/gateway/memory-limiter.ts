/**
 * Bounds the memory held by HTTP responses.
 *
 * Any connection can request a range of many megabytes. So only a few ranges run at once, and none starts
 * while too many response bytes are buffered. Stalled clients are disconnected, sooner if others are waiting.
 */
import type { Env, Timer } from '../../env.ts';

/** Ranges that run at once. */
const MAX_RUNNING = 8;
/** Limit on buffered responses plus the estimated size of those being computed. */
const MAX_HELD_BYTES = 32 * 1024 * 1024;
/** Factor by which the size estimate shrinks after each smaller response. */
const ESTIMATE_DECAY = 0.95;
/** How long a client may stall while other requests are queued. */
const CONTENDED_STALL_MS = 10_000;
const MAX_STALL_MS = 30_000;
const TICK_MS = 1_000;

/** A response that its client has not fully read. */
export interface BufferedResponse {
  /** The socket is full: starts the stall timer. */
  blocked(): void;
  drained(): void;
  release(): void;
}

export class ResponseMemoryLimiter {
  readonly #env: Env;
  readonly #maxRunning: number;
  #running = 0;
  #heldBytes = 0;
  /** Estimated size of one response. */
  #expectedBytes = 0;
  /** `sinceMs` is when the client stalled, or Infinity if it has not. */
  readonly #held = new Map<BufferedResponse, { sinceMs: number; readonly disconnect: () => void }>();
  /** Oldest first. */
  readonly #waiting = new Set<() => void>();
  #isAdmitting = false;
  #timer: Timer | null = null;

  constructor(env: Env, maxRunning = MAX_RUNNING) {
    this.#maxRunning = maxRunning;
    this.#env = env;
  }

  /** Whether `enter` would queue. */
  get isFull(): boolean {
    return this.#waiting.size > 0 || !this.#hasRoom();
  }

  /** Runs `start` now or when there is room; `leave` must follow once. */
  enter(start: () => void): void {
    if (!this.isFull) {
      this.#running++;
      start();
    } else this.#waiting.add(start);
  }

  /**
   * Takes `start` out of the queue, where a slow reader can keep it for minutes.
   * @returns whether it waited
   */
  withdraw(start: () => void): boolean {
    return this.#waiting.delete(start);
  }

  /** Like `enter`, but gives up after `timeoutMs`. @returns whether it entered */
  enterWithin(timeoutMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const start = (): void => {
        timer.cancel();
        resolve(true);
      };
      const timer = this.#env.setTimer(timeoutMs, () => {
        this.withdraw(start);
        resolve(false);
      });
      this.enter(start);
    });
  }

  leave(): void {
    this.#running--;
    this.#admit();
  }

  /** Runs `task` when there is room, and leaves when it is settled. If `caller` goes first, it never runs. */
  async run(task: () => Promise<void>, caller: { onCancel(listener: () => void): void }): Promise<void> {
    const hasEntered = await new Promise<boolean>((resolve) => {
      const start = (): void => resolve(true);
      this.enter(start);
      caller.onCancel(() => this.withdraw(start) && resolve(false));
    });
    if (!hasEntered) return;
    try {
      await task();
    } finally {
      this.leave();
    }
  }

  /** Updates the size estimate with a finished response. */
  recordSize(bytes: number): void {
    this.#expectedBytes = Math.max(bytes, this.#expectedBytes * ESTIMATE_DECAY);
  }

  /** Counts a response until it is released. Calls `disconnect` if its client stalls for too long. */
  hold(bytes: number, disconnect: () => void): BufferedResponse {
    const entry = { sinceMs: Number.POSITIVE_INFINITY, disconnect };
    const held: BufferedResponse = {
      blocked: () => {
        entry.sinceMs = this.#env.monotonicMs();
      },
      drained: () => {
        entry.sinceMs = Number.POSITIVE_INFINITY;
      },
      release: () => {
        if (!this.#held.delete(held)) return;
        this.#heldBytes -= bytes;
        this.#admit();
      },
    };
    this.#held.set(held, entry);
    this.#heldBytes += bytes;
    this.#timer ??= this.#env.setTimer(TICK_MS, () => this.#tick());
    return held;
  }

  /** For requests that never wait: disconnects clients, longest stalled first, until the rest fit. */
  shedExcess(): void {
    while (this.#heldBytes > MAX_HELD_BYTES) {
      const [held, { disconnect }] = [...this.#held].reduce((longest, other) =>
        other[1].sinceMs < longest[1].sinceMs ? other : longest,
      );
      disconnect();
      held.release();
    }
  }

  close(): void {
    this.#timer?.cancel();
  }

  #hasRoom(): boolean {
    if (this.#running >= this.#maxRunning) return false;
    // The estimate alone must not stop all ranges: the next may be small, and a reader may take minutes.
    const expectedBytes = this.#running === 0 ? 0 : (this.#running + 1) * this.#expectedBytes;
    return this.#heldBytes + expectedBytes < MAX_HELD_BYTES;
  }

  /** Not re-entrant: a long queue of requests that finish synchronously would overflow the stack. */
  #admit(): void {
    if (this.#isAdmitting) return;
    this.#isAdmitting = true;
    try {
      for (const start of this.#waiting) {
        if (!this.#hasRoom()) break;
        this.#waiting.delete(start);
        this.#running++;
        start();
      }
    } finally {
      this.#isAdmitting = false;
    }
  }

  #tick(): void {
    this.#timer = null;
    const nowMs = this.#env.monotonicMs();
    const isContended = this.#waiting.size > 0 && !this.#hasRoom();
    for (const [held, { sinceMs, disconnect }] of [...this.#held]) {
      if (nowMs - sinceMs < (isContended ? CONTENDED_STALL_MS : MAX_STALL_MS)) continue;
      disconnect();
      held.release();
    }
    if (this.#held.size > 0) this.#timer ??= this.#env.setTimer(TICK_MS, () => this.#tick());
  }
}
