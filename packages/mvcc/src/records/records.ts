/**
 * Looks up records by revision, in the in-memory segments (oldest first) and then in `log`. Every read of a
 * record comes through here, and none from `log` gets out before its checksum is verified.
 */

import { assert, InvariantError } from '../assert.ts';
import type { BackendReader, RecordFrame, RecordVisitor, StoredFrame } from '../backend/backend.ts';
import { ReusableFrame } from '../backend/reusable-frame.ts';
import { REVISION_KEY_BYTES, writeRevisionKey } from '../format/revision.ts';
import { LOG } from '../format/tables.ts';
import { RecordSegment } from '../memtable/record-segment.ts';
import { isIntact } from '../rows/record-checksum.ts';
import { checkedScan, damagedRecord, damageNear } from './checked-scan.ts';

/**
 * A light load leaves a nearly or wholly empty segment each second. Each takes far more memory than its
 * records, and lengthens the search for an older one.
 */
const MAX_CACHED_SEGMENTS = 16;
/** The fields around a value lie in its first and its last page. */
const SKIMMED_BYTES = 8 << 10;

export class Records {
  reader: BackendReader;
  readonly #segments: RecordSegment[] = [new RecordSegment()];
  readonly #peeked = new ReusableFrame();
  readonly #revisionKey = new Uint8Array(REVISION_KEY_BYTES);
  /** The segment being flushed. */
  sealed: RecordSegment | null = null;
  /** Greatest main revision whose records are all in `log`. */
  flushedMain: number;
  compactRevision = -1;
  /** The records that were found, and their bytes that were read. A scan resets them to measure its work. */
  peekedCount = 0;
  peekedBytes = 0;

  constructor(reader: BackendReader, flushedMain: number) {
    this.reader = reader;
    this.flushedMain = flushedMain;
  }

  get active(): RecordSegment {
    return this.#segments[this.#segments.length - 1]!;
  }

  /** Memory used by all segments. */
  get bytes(): number {
    return this.#segments.reduce((sum, segment) => sum + segment.bytes, 0);
  }

  seal(): RecordSegment {
    assert(this.sealed === null, 'one segment is sealed at a time');
    this.sealed = this.active;
    this.#segments.push(new RecordSegment(this.sealed.count));
    return this.sealed;
  }

  /** Puts a segment in the place of the active one, and returns that. */
  replaceActive(segment: RecordSegment): RecordSegment {
    const former = this.active;
    assert(former.count === 0 || segment.count === 0, 'only one segment is written to');
    this.#segments[this.#segments.length - 1] = segment;
    return former;
  }

  /** Marks the sealed segment as flushed, and evicts old segments down to `recordCacheBytes`. */
  dropSealed(recordCacheBytes: number): void {
    this.sealed = null;
    let flushedBytes = this.bytes - this.active.bytes;
    while (this.#segments.length > 1 + MAX_CACHED_SEGMENTS || flushedBytes > recordCacheBytes) {
      const evicted = this.#segments.shift()!;
      flushedBytes -= evicted.bytes;
      evicted.free();
    }
  }

  /** Evicts the segments that only serve as a cache. */
  dropFlushed(): void {
    const count = this.#segments.indexOf(this.sealed ?? this.active);
    for (const evicted of this.#segments.splice(0, count)) evicted.free();
  }

  /** Like `peek` or `skim`, for a record that must exist. */
  frame(main: number, sub: number, isValueWanted = true): RecordFrame {
    const frame = isValueWanted ? this.peek(main, sub) : this.skim(main, sub);
    if (frame === null) throw new InvariantError(`record ${main}.${sub} is missing`);
    return frame;
  }

  /** Returns null if compaction removed the record. Throws if it is missing for any other reason. */
  peek(main: number, sub: number): RecordFrame | null {
    const frame = this.#find(main, sub, true);
    if (frame === null) return null;
    this.peekedCount++;
    this.peekedBytes += frame.end - frame.start;
    return frame;
  }

  /** Like `peek`, for a caller that leaves the value alone. A large one is then neither read nor checked. */
  skim(main: number, sub: number): RecordFrame | null {
    const frame = this.#find(main, sub, false);
    if (frame === null) return null;
    const bytes = frame.end - frame.start;
    this.peekedCount++;
    // A copy ends with its record, whereas the file's map goes on.
    const isCopy = frame.owner === null && frame.end === frame.bytes.length;
    this.peekedBytes += isCopy ? bytes : Math.min(bytes, SKIMMED_BYTES);
    return frame;
  }

  #find(main: number, sub: number, isValueWanted: boolean): RecordFrame | null {
    for (let i = this.#segments.length - 1; i >= 0; i--) {
      const segment = this.#segments[i]!;
      if (segment.count === 0 || segment.firstMain > main) continue;
      if (segment.lastMain < main) break;
      const index = segment.find(main, sub);
      if (index !== -1) return segment.frame(index);
    }
    const frame = this.#findStored(main, sub);
    if (frame !== null) {
      if (!isIntact(frame, main, sub, isValueWanted)) throw damagedRecord(this.reader, main);
      return frame;
    }
    if (main > this.compactRevision) throw damageNear(this.reader, main);
    // A record on a damaged page is not found either.
    checkedScan(this.reader, main, sub, main + 1, () => false, false);
    return null;
  }

  #findStored(main: number, sub: number): StoredFrame | null {
    const mapped = this.reader.mappedLog?.();
    if (mapped) return mapped.find(main, sub);
    writeRevisionKey(this.#revisionKey, 0, main, sub);
    const bytes = this.reader.get(LOG, this.#revisionKey);
    return bytes === undefined ? null : this.#peeked.show(bytes, 0, bytes.length);
  }

  /** Visits records from `(main, sub)` through main revision `last`. @param areValuesWanted see `skim` */
  walk(main: number, sub: number, last: number, visit: RecordVisitor, areValuesWanted = true): void {
    // This also handles a negative `last`, which cannot be encoded as a key.
    if (last < main) return;
    const fromMemory = this.firstMemoryMain();
    const endMain = Math.min(last + 1, fromMemory);
    if (main < fromMemory && !checkedScan(this.reader, main, sub, endMain, visit, areValuesWanted)) return;
    for (const segment of this.#segments) {
      for (let i = segment.lowerBound(main, sub); i < segment.count; i++) {
        const at = segment.main(i);
        if (at > last) return;
        if (!visit(at, segment.sub(i), segment.frame(i))) return;
      }
    }
  }

  /** Lowest main revision that a segment holds. */
  firstMemoryMain(): number {
    for (const segment of this.#segments) if (segment.count > 0) return segment.firstMain;
    return Number.MAX_SAFE_INTEGER;
  }
}
