/**
 * Tells the clients that read a stream quickly from those that do not, or have yet to show it.
 *
 * It times how long a full queue takes to drain. The bytes per second would not do: they also depend on how
 * much a stream is given, so one that is held back could never prove itself.
 */
import type { Env } from '../../env.ts';

const MIN_BYTES_PER_MS = 2_000;
/** More than the buffers on the way take for a client that reads nothing. */
const PROOF_BYTES = 4 * 1024 * 1024;
/** Longer than a round trip or a long turn. */
const OVERDUE_MS = 500;

export class ReaderSpeed {
  readonly #clock: Pick<Env, 'monotonicMs'>;
  /** Written since the queue last drained too slowly. */
  #promptBytes = 0;
  /** By when a quick client has emptied the queue. */
  #dueMs = 0;

  constructor(clock: Pick<Env, 'monotonicMs'>) {
    this.#clock = clock;
  }

  get isQuick(): boolean {
    return this.#promptBytes >= PROOF_BYTES;
  }

  /** Whether a full queue should have drained long ago. Meaningless unless it is full. */
  get isOverdue(): boolean {
    return this.#clock.monotonicMs() > this.#dueMs + OVERDUE_MS;
  }

  written(bytes: number): void {
    this.#promptBytes += bytes;
    this.#dueMs += bytes / MIN_BYTES_PER_MS;
  }

  blocked(queuedBytes: number): void {
    this.#dueMs = this.#clock.monotonicMs() + queuedBytes / MIN_BYTES_PER_MS;
  }

  drained(): void {
    if (this.#clock.monotonicMs() > this.#dueMs) this.#promptBytes = 0;
  }
}
