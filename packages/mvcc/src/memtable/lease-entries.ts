/** The entries of a layer by lease. An entry stays listed under a former lease until a scan passes it. */
import type { KeyArena } from './key-arena.ts';

/** Fewer entries are sorted anew each time, since there may be very many such leases. */
const MIN_KEPT_SORTED = 16;

/** Clients may choose lease ids. V8 hashes strings with a secret seed, so these cannot be made to collide. */
type Label = string;
const labelOf = (lease: bigint): Label => lease.toString(16);

export class LeaseEntries {
  readonly #keys: KeyArena;
  /** Most leases have one key, which needs no set. */
  readonly #entries = new Map<Label, number | Set<number>>();
  /** The same in key order, for large leases that have been read. */
  readonly #sorted = new Map<Label, number[]>();

  constructor(keys: KeyArena) {
    this.#keys = keys;
  }

  add(lease: bigint, entry: number): void {
    const label = labelOf(lease);
    const entries = this.#entries.get(label);
    if (entries === undefined || entries === entry) this.#entries.set(label, entry);
    else if (typeof entries === 'number') this.#entries.set(label, new Set([entries, entry]));
    else if (!entries.has(entry)) {
      entries.add(entry);
      const sorted = this.#sorted.get(label);
      sorted?.splice(this.#lowerBound(sorted, this.#keys.key(entry)), 0, entry);
    }
  }

  /** As `add`, for an abort. That may bring back a great many, each of which would move all the others. */
  restore(lease: bigint, entry: number): void {
    const label = labelOf(lease);
    const entries = this.#entries.get(label);
    if (typeof entries === 'object' && !entries.has(entry)) this.#sorted.delete(label);
    this.add(lease, entry);
  }

  /**
   * Visits the entries of `lease` in key order from `low` on, until `visit` returns false.
   * @param belongs an entry for which it is false is forgotten instead
   */
  scan(
    lease: bigint,
    low: Uint8Array,
    belongs: (entry: number) => boolean,
    visit: (entry: number) => boolean,
  ): void {
    if (this.#entries.size === 0) return;
    const label = labelOf(lease);
    const entries = this.#entries.get(label);
    if (entries === undefined) return;
    if (typeof entries === 'number') {
      if (!belongs(entries)) this.#entries.delete(label);
      else if (this.#keys.compare(entries, low) >= 0) visit(entries);
      return;
    }
    const sorted = this.#sorted.get(label) ?? this.#sort(label, entries);
    let at = this.#lowerBound(sorted, low);
    let kept = at;
    while (at < sorted.length) {
      const entry = sorted[at++]!;
      if (!belongs(entry)) entries.delete(entry);
      else {
        sorted[kept++] = entry;
        if (!visit(entry)) break;
      }
    }
    if (kept < at) sorted.splice(kept, at - kept);
  }

  clear(): void {
    this.#entries.clear();
    this.#sorted.clear();
  }

  #sort(label: Label, listed: ReadonlySet<number>): number[] {
    const sorted = [...listed].sort((one, other) => this.#keys.compare(one, this.#keys.key(other)));
    if (sorted.length >= MIN_KEPT_SORTED) this.#sorted.set(label, sorted);
    return sorted;
  }

  #lowerBound(sorted: readonly number[], key: Uint8Array): number {
    let low = 0;
    let high = sorted.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#keys.compare(sorted[middle]!, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
