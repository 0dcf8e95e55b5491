/**
 * Physically removes compacted records, in resumable passes.
 *
 * Compaction only sets the compact revision C, below which reads are rejected. Removal then scans `log` over
 * [previous C, C] and deletes every predecessor and every tombstone below C. For one key:
 *
 *   revision    2     4     7     9
 *   change      put   put   del   put
 *
 *   compact 5   removes 2, the predecessor of 4. Record 4 is still the value at revisions 5 and 6.
 *   compact 7   removes 4. Everything exactly at C stays, because a watch may start there.
 *   compact 8   removes the tombstone 7. Record 9 now has a dangling pointer, which ends its chain.
 *
 * A pass first marks the garbage among up to a million records, then deletes it in revision order. Garbage is
 * scattered over `log`, so sorting lets each page be rewritten once instead of once per record. After a crash
 * the pass restarts and finds the remainder, since no record is deleted before its predecessor.
 */
import type { BackendTransaction } from '../backend/backend.ts';
import { ReusableFrame } from '../backend/reusable-frame.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import { readMain, readSub, revisionKey } from '../format/revision.ts';
import { LOG } from '../format/tables.ts';
import { damagedRecord } from '../records/checked-scan.ts';
import { isIntact } from '../rows/record-checksum.ts';
import type { RemovalState } from '../rows/state.ts';
import type { Repacker } from './repacker.ts';
import { RevisionSorter } from './revision-sorter.ts';

/** Reading a record copies it, while flushes wait. So it counts once more for each so many bytes. */
const BYTES_PER_STEP = 32 << 10;

function extraSteps(recordBytes: number): number {
  return Math.floor(recordBytes / BYTES_PER_STEP);
}

/** Whether a slice that has done so much work must end. It must say no for 0. */
export type IsSpent = (work: number) => boolean;

interface Progress {
  /** Marks that have been dealt with. */
  readonly removed: number;
  /** Records deleted. A marked record may be gone already, and is then not counted. */
  readonly deleted: number;
}

export class RemovalPass {
  readonly target: number;
  readonly #finished: number;
  readonly #passRecords: number;
  /** Where the pass began. */
  readonly #from: { readonly main: number; readonly sub: number };
  /** Where marking resumes; null once it has reached the target. */
  #next: { main: number; sub: number } | null;
  #scanned = 0;
  readonly #garbage = new RevisionSorter();
  #sorted = false;
  #removed = 0;
  #deleted = 0;

  /** @param state the stored progress. Heads must be flushed up to `target`. */
  constructor(state: RemovalState, target: number, passRecords: number) {
    const resuming = state.target === target;
    this.target = target;
    this.#finished = state.finished;
    this.#passRecords = passRecords;
    this.#from = resuming
      ? { main: state.fromMain, sub: state.fromSub }
      : { main: Math.max(0, state.finished), sub: 0 };
    this.#next = this.#from;
  }

  /** Whether marking is complete, so that `remove` may be called. */
  get marked(): boolean {
    return this.#next === null || this.#scanned >= this.#passRecords;
  }

  /** How far `remove` has come. It is set back when a transaction is rolled back. */
  get progress(): Progress {
    return { removed: this.#removed, deleted: this.#deleted };
  }

  set progress({ removed, deleted }: Progress) {
    this.#removed = removed;
    this.#deleted = deleted;
  }

  /** Scans records and marks garbage. Does nothing once marking is complete. */
  mark(transaction: Pick<BackendTransaction, 'scan'>, isSpent: IsSpent): void {
    if (this.marked) return;
    const { target } = this;
    const from = this.#next!;
    let work = 0;
    const header = new RecordHeader();
    const frame = new ReusableFrame();
    this.#next = null;
    transaction.scan(
      LOG,
      { low: revisionKey(from.main, from.sub), high: revisionKey(target + 1, 0) },
      (key, value) => {
        const main = readMain(key, 0);
        const sub = readSub(key, 0);
        if (isSpent(work) || this.#scanned === this.#passRecords) {
          this.#next = { main, sub };
          return false;
        }
        this.#scanned++;
        work += 1 + extraSteps(value.length);
        // Its pointer could name a live record.
        if (!isIntact(frame.show(value, 0, value.length), main, sub, false)) throw damagedRecord({}, main);
        readRecordHeader(value, 0, header);
        if (header.previousMain !== 0 && header.previousMain < target) {
          this.#garbage.add(header.previousMain, header.previousSub);
        }
        if (header.tombstone && main < target) this.#garbage.add(main, sub);
        return true;
      },
    );
  }

  /** Deletes or moves records. Returns the progress to store, with `target` 0 when finished. */
  remove(transaction: BackendTransaction, isSpent: IsSpent, repacker: Repacker): RemovalState {
    const { target } = this;
    if (!this.#sorted) this.#garbage.sort();
    this.#sorted = true;
    for (let work = 0; !this.ended && !isSpent(work); work++) {
      const key = revisionKey(this.#garbage.main(this.#removed), this.#garbage.sub(this.#removed));
      this.#removed++;
      const value = transaction.get(LOG, key);
      if (value === undefined) continue;
      this.#deleted++;
      work += extraSteps(value.length);
      repacker.noteRemoved(value.length);
      transaction.remove(LOG, key);
      if (!repacker.isDue) continue;
      const { removed, moved } = repacker.repack(transaction, key, revisionKey(target, 0), this.#takeMark);
      this.#deleted += removed;
      work += removed + moved;
    }
    const state = { finished: this.#finished, target };
    if (this.#removed < this.#garbage.count)
      return { ...state, fromMain: this.#from.main, fromSub: this.#from.sub };
    const next = this.#next;
    if (next === null) return { finished: target, target: 0, fromMain: 0, fromSub: 0 };
    return { ...state, fromMain: next.main, fromSub: next.sub };
  }

  /** Whether the record that a scan has reached is marked. Marks before it are of records that are gone. */
  readonly #takeMark = (key: Uint8Array): boolean => {
    const main = readMain(key, 0);
    const sub = readSub(key, 0);
    while (!this.ended) {
      const order = this.#garbage.main(this.#removed) - main || this.#garbage.sub(this.#removed) - sub;
      if (order > 0) break;
      this.#removed++;
      if (order === 0) return true;
    }
    return false;
  };

  /** Whether every marked record has been deleted. */
  get ended(): boolean {
    return this.#sorted && this.#removed === this.#garbage.count;
  }
}
