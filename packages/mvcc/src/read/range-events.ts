/**
 * Implements `Store.readEventsOf`: finds the changes of a few keys through their heads and version chains, so
 * that a quiet watch need not read everybody else's history.
 */
import type { ByteRange } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import type { Entry } from '../lsm/block.ts';
import { StoredEvent } from '../records/stored-event.ts';
import { CompactedError, type EventBatch, type KeyRange, type StoreEvent } from '../types.ts';
import { LOOKUPS_PER_CHECK, upperBound } from './range-scan.ts';
import type { ReadView } from './view.ts';

/** Costs are in records of a scan of the log. A lookup is that of a head or of a record. */
const LOOKUP_COST = 4;
const SEEK_COST = 16;
const STEP_COST = 0.5;
const BYTES_PER_COST = 512;
/** `Heads.walk` passes about so many irrelevant keys before it returns. */
const SKIP_COST = 1_024;

const header = new RecordHeader();

export function readEventsOf(
  view: ReadView,
  ranges: Iterable<KeyRange>,
  from: number,
  maxCost: number,
  isOverdue: () => boolean,
): EventBatch[] | null {
  // At the compact revision, removal may already have cut a chain.
  if (from <= view.compactRevision) throw new CompactedError('the revision was compacted');
  // Revision 0 is where chains end.
  const search = new ChangeSearch(view, Math.max(1, from), maxCost, isOverdue);
  for (const range of ranges) {
    const isWithinCost =
      range.end === null
        ? search.addKey(range.key)
        : search.addRange({ low: range.key, high: upperBound(range) });
    if (!isWithinCost) return null;
  }
  return search.batches();
}

/** Each method that adds returns false if the search has become too costly. */
class ChangeSearch {
  readonly #view: ReadView;
  readonly #from: number;
  readonly #isOverdue: () => boolean;
  #costLeft: number;
  #lookups = 0;
  readonly #changes: { readonly main: number; readonly sub: number; readonly event: StoreEvent }[] = [];

  constructor(view: ReadView, from: number, maxCost: number, isOverdue: () => boolean) {
    this.#view = view;
    this.#from = from;
    this.#costLeft = maxCost;
    this.#isOverdue = isOverdue;
  }

  addKey(key: Uint8Array): boolean {
    if (!this.#mayLookUp(LOOKUP_COST)) return false;
    const head = this.#view.heads.lookup(key);
    return head === null || this.#addChain(head);
  }

  addRange({ low, high }: ByteRange): boolean {
    if (!this.#mayLookUp(SEEK_COST)) return false;
    if (STEP_COST * this.#view.heads.count(low, high) > this.#costLeft) return false;
    const visit = (head: HeadEntry, { keyLength }: Entry): boolean => {
      this.#costLeft -= STEP_COST + keyLength / BYTES_PER_COST;
      return this.#costLeft >= 0 && this.#addChain(head);
    };
    for (let at: Uint8Array | null = low; this.#costLeft >= 0; this.#costLeft -= SKIP_COST) {
      at = this.#view.heads.walk(at, high, this.#view.deletedAfter(this.#from - 1), visit);
      if (at === null) return true;
      if (this.#isOverdue()) break;
    }
    return false;
  }

  #addChain(head: HeadEntry): boolean {
    for (let { main, sub } = head; main >= this.#from; main = header.previousMain, sub = header.previousSub) {
      if (!this.#mayLookUp(LOOKUP_COST)) return false;
      const frame = this.#view.records.frame(main, sub);
      this.#costLeft -= (frame.end - frame.start) / BYTES_PER_COST;
      this.#changes.push({ main, sub, event: new StoredEvent(frame, sub).retain() });
      readRecordHeader(frame.bytes, frame.start, header);
    }
    return true;
  }

  #mayLookUp(cost: number): boolean {
    this.#costLeft -= cost;
    if (++this.#lookups % LOOKUPS_PER_CHECK === 0 && this.#isOverdue()) this.#costLeft = -1;
    return this.#costLeft >= 0;
  }

  batches(): EventBatch[] {
    const batches: { revision: number; events: StoreEvent[] }[] = [];
    let lastSub = 0;
    for (const { main, sub, event } of this.#changes.sort((a, b) => a.main - b.main || a.sub - b.sub)) {
      const last = batches.at(-1);
      if (last?.revision !== main) batches.push({ revision: main, events: [event] });
      // Ranges may overlap.
      else if (sub !== lastSub) last.events.push(event);
      lastSub = sub;
    }
    return batches;
  }
}
