/**
 * Raft's `Storage`: entries come from the WAL, snapshots from the store.
 *
 * Raft keeps recent entries in memory, so only a slow follower causes reads here. They are synchronous, so
 * each turn of the driver has a budget. Beyond it, storage reports itself unavailable and raft retries
 * in the next turn. A slow follower therefore delays other work only briefly.
 */
import {
  CompactedError,
  type ConfState,
  type Entry,
  type HardState,
  type NodeId,
  type Snapshot,
  type Storage,
  StorageUnavailableError,
} from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import type { OutgoingSnapshots } from '../snapshots/outgoing.ts';

/** Entry bytes read from files in one turn. */
const TURN_BYTES = 4 * 1024 * 1024;
/**
 * Entries read in one turn of an idle member. Each may be alone in its frame, and cost a read of the file.
 */
const TURN_ENTRIES = 1_024;

export class WalStorage implements Storage {
  readonly #wal: Wal;
  readonly #initial: { hardState: HardState; conf: ConfState };
  readonly #snapshots: OutgoingSnapshots;
  #bytesLeft = TURN_BYTES;
  #entriesLeft = TURN_ENTRIES;
  /** The log's last index when the turn began. */
  #lastIndex: number;
  #exhausted = false;

  /** @param initial the recovered state; its commit index is at least the applied index */
  constructor(wal: Wal, initial: { hardState: HardState; conf: ConfState }, snapshots: OutgoingSnapshots) {
    this.#wal = wal;
    this.#lastIndex = wal.lastIndex();
    this.#initial = initial;
    this.#snapshots = snapshots;
  }

  /** Resets the budget for a new turn. Returns whether the previous turn ran out. */
  resetBudget(): boolean {
    const wanted = this.#exhausted;
    this.#exhausted = false;
    this.#bytesLeft = TURN_BYTES;
    // A follower has to gain on the log, however fast that grows.
    const lastIndex = this.#wal.lastIndex();
    this.#entriesLeft = TURN_ENTRIES + 2 * Math.max(0, lastIndex - this.#lastIndex);
    this.#lastIndex = lastIndex;
    return wanted;
  }

  /** Whether this turn has run out of budget. */
  get exhausted(): boolean {
    return this.#exhausted;
  }

  /** Runs reads that do not count towards the budget, for a caller that takes turns of its own. */
  unmetered<T>(read: () => T): T {
    const bytesLeft = this.#bytesLeft;
    const entriesLeft = this.#entriesLeft;
    this.#bytesLeft = this.#entriesLeft = Number.POSITIVE_INFINITY;
    try {
      return read();
    } finally {
      this.#bytesLeft = bytesLeft;
      this.#entriesLeft = entriesLeft;
    }
  }

  initialState(): { hardState: HardState; conf: ConfState } {
    return this.#initial;
  }

  entries(low: number, high: number, maxBytes: number): readonly Entry[] {
    if (low < this.#wal.firstIndex()) throw new CompactedError('the log no longer holds that index');
    if (this.#bytesLeft <= 0 || this.#entriesLeft <= 0) {
      this.#exhausted = true;
      throw new StorageUnavailableError('enough was read in this turn');
    }
    const entries = this.#wal.entries(low, Math.min(high, low + this.#entriesLeft), maxBytes);
    for (const entry of entries) this.#bytesLeft -= entry.data.byteLength;
    this.#entriesLeft -= entries.length;
    return entries;
  }

  term(index: number): number {
    const term = this.#wal.term(index);
    if (term === undefined) throw new CompactedError('the log no longer holds that index');
    return term;
  }

  firstIndex(): number {
    return this.#wal.firstIndex();
  }

  lastIndex(): number {
    return this.#wal.lastIndex();
  }

  snapshot(to: NodeId): Snapshot {
    return this.#snapshots.take(to, this.#wal.firstIndex() - 1);
  }
}

/** The entries from index `from` to the end of the log, read in bounded batches. For use at start-up. */
export function* entriesFrom(wal: Pick<Wal, 'entries' | 'lastIndex'>, from: number): Generator<Entry> {
  for (let index = from; index <= wal.lastIndex();) {
    const entries = wal.entries(index, wal.lastIndex() + 1, TURN_BYTES);
    if (entries.length === 0) return;
    yield* entries;
    index += entries.length;
  }
}
