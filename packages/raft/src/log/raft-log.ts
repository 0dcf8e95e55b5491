/**
 * A node's log: older entries in storage, and a tail in memory.
 *
 *     applied <= applying <= committed            persisted <= persisting <= lastIndex
 *
 * - `persisted`: durable on this node.
 * - `persisting`: handed to the host to write (thesis §10.2.1).
 * - `applying`: handed to the host to apply; never beyond `committed`, nor, without `earlyApply`,
 *   `persisted`.
 *
 * Durable, committed entries stay in the tail while they fit in `maxTailBytes`. After that, slow followers
 * and a slow state machine are served from storage. Read next: `persistence.ts`.
 */
import { assert } from '../errors.ts';
import type { Rules } from '../rules.ts';
import { CompactedError, type Storage } from '../storage.ts';
import type { Entry, Snapshot } from '../types.ts';
import { Tail } from './tail.ts';

export interface RaftLogStart {
  readonly storage: Storage;
  readonly rules: Rules;
  readonly commit: number;
  readonly applied: number | undefined;
  readonly maxTailBytes: number;
  readonly earlyApply: boolean;
}

export class RaftLog {
  readonly storage: Storage;
  readonly #rules: Rules;
  readonly #maxTailBytes: number;
  readonly #earlyApply: boolean;
  readonly #tail: Tail;
  #committed: number;
  #applied: number;
  #applying: number;
  #persisted: number;
  #persisting: number;
  /** A snapshot that replaces the whole log and is not durable yet; storage still holds the old log. */
  #incoming: Snapshot | null = null;

  constructor(start: RaftLogStart) {
    const { storage } = start;
    const base = storage.firstIndex() - 1;
    const last = storage.lastIndex();
    this.storage = storage;
    this.#rules = start.rules;
    this.#maxTailBytes = start.maxTailBytes;
    this.#earlyApply = start.earlyApply;
    this.#applied = start.applied ?? base;
    assert(
      this.#applied >= base,
      'log: the state machine is not older than the snapshot',
      this.#applied,
      base,
    );
    this.#applying = this.#applied;
    // The persisted commit index is a hint and may be old; what was applied was committed.
    this.#committed = Math.max(start.commit, this.#applied);
    assert(this.#committed <= last, 'log: committed entries are in storage', this.#committed, last);
    this.#persisted = last;
    this.#persisting = last;
    this.#tail = new Tail(last + 1);
  }

  get committed(): number {
    return this.#committed;
  }
  get applied(): number {
    return this.#applied;
  }
  get applying(): number {
    return this.#applying;
  }
  get persisted(): number {
    return this.#persisted;
  }
  get persisting(): number {
    return this.#persisting;
  }
  get incomingSnapshot(): Snapshot | null {
    return this.#incoming;
  }
  /** See `Tail.confChangeBound`. */
  get confChangeBound(): number {
    return this.#tail.confChangeBound;
  }
  get tailBytes(): number {
    return this.#tail.bytes;
  }
  /** Bytes of uncommitted entries, not counting those from before a restart. */
  get uncommittedBytes(): number {
    return this.#tail.bytesAfter(this.#committed);
  }

  get firstIndex(): number {
    return this.#incoming === null ? this.storage.firstIndex() : this.#incoming.meta.index + 1;
  }

  get lastIndex(): number {
    return this.#tail.nextIndex - 1;
  }

  get lastTerm(): number {
    return this.term(this.lastIndex);
  }

  /**
   * Term of the entry at `index`, in `[firstIndex - 1, lastIndex]`; 0 for index 0.
   * @throws CompactedError below that range
   */
  term(index: number): number {
    if (index === 0) return 0;
    if (this.#tail.has(index)) return this.#tail.at(index).term;
    assert(index <= this.lastIndex, 'log: a term is asked for an entry that exists', index, this.lastIndex);
    if (this.#incoming !== null) {
      if (index === this.#incoming.meta.index) return this.#incoming.meta.term;
      throw new CompactedError(`entry ${index} is replaced by the snapshot at ${this.#incoming.meta.index}`);
    }
    return this.storage.term(index);
  }

  /** Like `term`, but returns -1 if the index is compacted or beyond the end. */
  termOrUnknown(index: number): number {
    if (index > this.lastIndex || index < this.firstIndex - 1) return -1;
    return this.term(index);
  }

  /** Whether this log holds the entry that a peer names by `(index, term)`. */
  matches(index: number, term: number): boolean {
    return this.#rules.logMatches(this.termOrUnknown(index), term);
  }

  /** Whether a log that ends in `(index, term)` is at least as up to date as this one (thesis §3.6.1). */
  isUpToDate(index: number, term: number): boolean {
    return this.#rules.isUpToDate({ index, term }, { index: this.lastIndex, term: this.lastTerm });
  }

  /**
   * Finds the highest index at or below `index` whose term is at most `term`, by binary search. This lets
   * each rejected append skip whole terms (thesis §3.5).
   *
   *     index 5 6 7 8 9     findConflict(9, 2) = 6, because no entry of term 4
   *     term  1 2 4 4 4     can match a log that has term 2 at index 9
   *
   * @returns `term` 0 if the index is compacted
   */
  findConflict(index: number, term: number): { index: number; term: number } {
    const base = this.firstIndex - 1;
    let low = base;
    let high = Math.min(index, this.lastIndex);
    if (high <= base) return { index: Math.max(high, 0), term: high === base ? this.term(base) : 0 };
    if (this.term(base) > term) return { index: base, term: 0 };
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.term(middle) <= term) low = middle;
      else high = middle - 1;
    }
    return { index: low, term: this.term(low) };
  }

  /** Appends a leader's new entry. */
  append(entry: Entry): void {
    this.#tail.push(entry);
  }

  /**
   * Appends entries that passed the consistency check, truncating at the first conflict (thesis §3.5).
   * @returns the last index kept, or `Infinity` if nothing was truncated
   */
  appendAfterMatch(entries: readonly Entry[]): number {
    let position = 0;
    if (!this.#rules.replacesMatchingEntries()) {
      while (position < entries.length) {
        const entry = entries[position]!;
        if (this.termOrUnknown(entry.index) !== entry.term) break;
        position += 1;
      }
    }
    const first = entries[position];
    if (first === undefined) return Number.POSITIVE_INFINITY;
    const cut = this.#truncateFrom(first.index);
    for (; position < entries.length; position += 1) this.#tail.push(entries[position]!);
    return cut;
  }

  /** Returns the last index kept, or `Infinity` if nothing was truncated. */
  #truncateFrom(index: number): number {
    if (index > this.lastIndex) return Number.POSITIVE_INFINITY;
    assert(this.#rules.mayTruncate(index, this.#committed), 'log: a committed entry never changes', index);
    if (index < this.#tail.firstIndex) this.#tail.restartAt(index);
    else this.#tail.truncateFrom(index);
    this.#persisting = Math.min(this.#persisting, index - 1);
    this.#persisted = Math.min(this.#persisted, index - 1);
    return index - 1;
  }

  /** Raises the commit index. */
  maybeCommit(index: number): void {
    if (index <= this.#committed) return;
    assert(index <= this.lastIndex, 'log: what is committed exists here', index, this.lastIndex);
    this.#committed = index;
    this.#trim();
  }

  /** Replaces the whole log by a snapshot that is ahead of it (thesis §5). */
  restore(snapshot: Snapshot): void {
    assert(
      this.#rules.mayRestore(snapshot.meta.index, this.#committed),
      'log: a snapshot never takes back what is committed',
      snapshot.meta.index,
      this.#committed,
    );
    this.#incoming = snapshot;
    this.#tail.restartAt(snapshot.meta.index + 1);
    this.#committed = snapshot.meta.index;
    this.#persisting = snapshot.meta.index;
    this.#persisted = 0;
    // Nothing older may be handed out any more; the host reports the snapshot as applied like entries.
    this.#applying = snapshot.meta.index;
  }

  /** Entries the host has not been given to persist yet; they count as handed out from now on. */
  takeUnpersisted(): readonly Entry[] {
    const low = this.#persisting + 1;
    if (low > this.lastIndex) return [];
    this.#persisting = this.lastIndex;
    return this.#tail.slice(low, this.lastIndex + 1, Number.POSITIVE_INFINITY);
  }

  get hasUnpersisted(): boolean {
    return this.#persisting < this.lastIndex;
  }

  /** Entries up to `index` are durable; `snapshot` too when one was part of the step. */
  persistedTo(index: number, snapshot: Snapshot | null): void {
    if (snapshot !== null && snapshot === this.#incoming) {
      assert(
        this.storage.firstIndex() > snapshot.meta.index,
        'log: a durable snapshot starts the log in storage',
        this.storage.firstIndex(),
        snapshot.meta.index,
      );
      this.#incoming = null;
    }
    if (index > this.#persisted) this.#persisted = index;
    assert(
      this.#persisted <= this.#persisting,
      'log: only what was handed out becomes durable',
      this.#persisted,
    );
    this.#trim();
  }

  /** Last index that may be handed out for application now. */
  get appliable(): number {
    // A snapshot is installed first, and a node never acts on a configuration that it could forget.
    const mayRunAhead =
      this.#earlyApply && this.#incoming === null && this.#tail.confChangeBound <= this.#persisted;
    return mayRunAhead ? this.#committed : Math.min(this.#committed, this.#persisted);
  }

  /**
   * Entries to apply next; they count as handed out from now on.
   * @throws StorageUnavailableError when they have to be read and cannot be, just now
   */
  takeCommitted(maxBytes: number): readonly Entry[] {
    const low = this.#applying + 1;
    const high = this.appliable + 1;
    if (low >= high) return [];
    const entries = this.read(low, high, maxBytes);
    this.#applying = entries[entries.length - 1]!.index;
    return entries;
  }

  appliedTo(index: number): void {
    assert(index >= this.#applied, 'log: the applied index never falls', index, this.#applied);
    assert(index <= this.#applying, 'log: only what was handed out is applied', index, this.#applying);
    this.#applied = index;
  }

  /**
   * Entries in `[low, high)`, at least one, no more than `maxBytes` unless the first is larger. May stop
   * early where storage ends and memory begins.
   * @throws CompactedError, StorageUnavailableError
   */
  read(low: number, high: number, maxBytes: number): readonly Entry[] {
    if (low >= this.#tail.firstIndex) return this.#tail.slice(low, high, maxBytes);
    if (low < this.firstIndex) throw new CompactedError(`entry ${low} is compacted`);
    const entries = this.storage.entries(low, Math.min(high, this.#tail.firstIndex), maxBytes);
    assert(entries[0]?.index === low, 'storage: entries returns at least the first entry asked for', low);
    return entries;
  }

  /** Evicts the entries up to `index`, as far as they are applied and durable. */
  evict(index: number): void {
    // No size is small enough, so that entries without data go too.
    this.#tail.dropFront(Math.min(index, this.#applied, this.#persisted), -1);
  }

  /** Evicts entries that can be read back from storage. */
  #trim(): void {
    if (this.#tail.bytes > this.#maxTailBytes) {
      this.#tail.dropFront(Math.min(this.#persisted, this.#committed), this.#maxTailBytes);
    }
  }
}
