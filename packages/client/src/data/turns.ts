/**
 * Lets the transactions of one client that contend for a key commit in the order in which they first lost.
 *
 * A transaction that has lost claims the keys that it read. A later one does not write a claimed key, but
 * waits for its own turn. Otherwise a caller that has just won would win again while the losers pause.
 */

import { idOf } from '../base/bytes.ts';
import type { Clock, Timer } from '../base/clock.ts';
import { inTurn, type LocalLines, linesOf, type Place } from '../base/local-lines.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

/**
 * A turn lasts this long at most, or as long as `MAX_TURN_RUNS` of the first run. The function that has it
 * may be waiting for one that is behind it.
 */
const MAX_TURN_MS = 1_000;
const MAX_TURN_RUNS = 4;

/** The keys that a run has used, within its namespace. */
export interface Footprint {
  readonly readKeys: readonly Uint8Array[];
  readonly writtenKeys: readonly Uint8Array[];
}

/** The place of one call of `transact` among the others. */
export class Turn {
  readonly #lines: LocalLines;
  readonly #keyPrefix: Uint8Array;
  readonly #clock: Clock;
  readonly #beganMs: number;
  /** Its places at the keys that it writes. Null until it has lost. */
  #awaited: Place[] | null = null;
  /** Those, and its places at the keys that it only reads. */
  readonly #places: Place[] = [];
  #timer: Timer | undefined;

  constructor({ rpc, keyPrefix }: Keyspace) {
    this.#lines = linesOf(rpc);
    this.#keyPrefix = keyPrefix;
    this.#clock = rpc.clock;
    this.#beganMs = rpc.clock.monotonicMs();
  }

  /** Whether this run would overtake a transaction that waits. One that has read nothing cannot contend. */
  mustYield(run: Footprint): boolean {
    if (this.#awaited !== null || run.readKeys.length === 0) return false;
    return run.writtenKeys.some((key) => this.#lines.has(this.#lineOf(key)));
  }

  /** Call it after each loss. Only the first one counts. */
  claim({ readKeys, writtenKeys }: Footprint): void {
    if (this.#awaited !== null) return;
    const written = new Set(writtenKeys.map((key) => this.#lineOf(key)));
    const read = new Set(readKeys.map((key) => this.#lineOf(key))).difference(written);
    this.#awaited = Array.from(written, (name) => this.#lines.enter(name));
    this.#places.push(...this.#awaited, ...Array.from(read, (name) => this.#lines.enter(name)));
    const maxMs = Math.max(MAX_TURN_MS, MAX_TURN_RUNS * (this.#clock.monotonicMs() - this.#beganMs));
    void Promise.all(this.#awaited.map(({ admitted }) => admitted)).then(() => {
      if (this.#places.length > 0) this.#timer = this.#clock.setTimer(maxMs, () => this.release());
    });
  }

  /** Runs an attempt, after the transactions that are ahead of this one. */
  take<T>(attempt: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    return inTurn(this.#awaited ?? [], signal, attempt);
  }

  release(): void {
    this.#timer?.cancel();
    for (const place of this.#places.splice(0)) place.leave();
  }

  #lineOf(key: Uint8Array): string {
    return `transaction ${idOf(this.#keyPrefix)}${idOf(key)}`;
  }
}
