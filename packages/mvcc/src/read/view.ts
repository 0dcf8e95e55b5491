/**
 * The state that all reads share: heads, records, indexes and the range of readable revisions.
 *
 * Past versions are found by following a key's chain back from its head. With puts at 4 and 9 and a delete at
 * 7, a read at 9 uses the head, a read at 8 ends at the key's new creation, and a read at 5 finds record 4.
 */

import type { BackendReader } from '../backend/backend.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import { KeyValueParts, readKeyValue } from '../format/key-value.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import { MetaLayers } from '../memtable/meta-layer.ts';
import type { StoreLimits } from '../options.ts';
import { RangeCache } from '../range-cache/range-cache.ts';
import { damageNear } from '../records/checked-scan.ts';
import { Records } from '../records/records.ts';
import { lazyRecord, recordFromFrame, recordFromHead, type StoredRecord } from '../records/stored-record.ts';
import { RevisionGaps } from '../revision-gaps.ts';
import { readApplied } from '../rows/state.ts';
import { CompactedError, FutureRevisionError } from '../types.ts';
import { Heads, LIVE_ONLY } from './heads.ts';
import { HistoryPins } from './history-pins.ts';
import { PageCounts } from './page-counts.ts';

const header = new RecordHeader();
const parts = new KeyValueParts();

export class ReadView {
  reader: BackendReader;
  readonly heads: Heads;
  readonly records: Records;
  readonly meta: MetaLayers;
  readonly pages = new PageCounts();
  readonly pins = new HistoryPins();
  /** Newest main revision, including the writes of an open transaction. */
  revision: number;
  compactRevision: number;
  gaps: RevisionGaps;
  /** No key has been deleted after this revision. */
  deleteRevision: number;
  readonly rangeCache: RangeCache;

  constructor(reader: BackendReader, limits: StoreLimits) {
    const { revision, compactRevision } = readApplied(reader);
    this.reader = reader;
    this.heads = new Heads(reader, limits.headCacheBytes);
    this.meta = new MetaLayers(reader);
    this.gaps = this.readGaps();
    this.records = new Records(reader, revision);
    this.revision = this.deleteRevision = revision;
    this.compactRevision = this.records.compactRevision = compactRevision;
    this.rangeCache = new RangeCache(limits.rangeCacheBytes, limits.encodedRangeKeys, revision);
  }

  readGaps(): RevisionGaps {
    return new RevisionGaps((table, visit) => this.meta.scan(table, visit));
  }

  /** Switches to a defragmented file with the same contents, and closes the old reader. */
  useReader(reader: BackendReader): void {
    reader.onCorruption = this.reader.onCorruption;
    this.reader.close();
    this.reader = this.heads.reader = this.records.reader = this.meta.reader = reader;
  }

  /** The record of `key` at a readable `revision`, or null if the key did not exist then. */
  get(key: Uint8Array, revision = this.revision): StoredRecord | null {
    const head = this.heads.lookup(key);
    return head === null ? null : this.versionAt(head, revision, true);
  }

  /** @throws CompactedError, FutureRevisionError */
  checkReadable(revision: number): void {
    if (revision > this.revision) throw new FutureRevisionError('the revision is in the future');
    if (revision < this.compactRevision) throw new CompactedError('the revision was compacted');
    if (this.gaps.has(revision)) throw new CompactedError('the revision was skipped');
  }

  /** The `deletedAfter` with which `Heads.walk` finds every key that has existed since `revision`. */
  deletedAfter(revision: number): number {
    return revision < Math.min(this.revision, this.deleteRevision) ? revision : LIVE_ONLY;
  }

  /**
   * The record at `revision` of the key with this head, or null if the key did not exist then.
   * @param isValueWanted saves a second lookup of a past record. Otherwise its bytes load on demand, too.
   */
  versionAt(head: HeadEntry, revision: number, isValueWanted = false): StoredRecord | null {
    if (head.main <= revision) return head.tombstone ? null : recordFromHead(head, this.records);
    return this.#liveRecord(this.#olderVersion(head, revision), isValueWanted);
  }

  /** The version of a record's key at the revision before it, which must be readable. */
  versionBefore(main: number, sub: number): StoredRecord | null {
    return this.#liveRecord(this.#followChain(main, sub, main - 1), true);
  }

  #liveRecord(at: { main: number; sub: number } | null, isValueWanted: boolean): StoredRecord | null {
    if (at === null) return null;
    const frame = isValueWanted ? this.records.peek(at.main, at.sub) : this.records.skim(at.main, at.sub);
    if (frame === null) return null;
    const record = isValueWanted ? recordFromFrame(frame, at.sub) : lazyRecord(frame, at.sub, this.records);
    return record.tombstone ? null : record;
  }

  /** Like `versionAt`, but as a rule reads no record unless the key has been created again since. */
  existsAt(head: HeadEntry, revision: number): boolean {
    if (head.main <= revision) return !head.tombstone;
    if (head.createRevision !== 0 && head.createRevision <= revision) return true;
    return this.peekVersion(head, revision, () => {});
  }

  /** Like `versionAt`, but lends the `KeyValue` bytes to `visit`. Returns whether the key existed. */
  peekVersion(
    head: HeadEntry,
    revision: number,
    visit: (bytes: Uint8Array, start: number, end: number) => void,
  ): boolean {
    let at: { main: number; sub: number } | null = head;
    if (head.main > revision) at = this.#olderVersion(head, revision);
    else if (head.tombstone) return false;
    if (at === null) return false;
    const frame = this.records.peek(at.main, at.sub);
    if (frame === null && at === head) throw damageNear(this.reader, head.main);
    if (frame === null) return false;
    readRecordHeader(frame.bytes, frame.start, header);
    if (header.tombstone) return false;
    visit(frame.bytes, header.keyValueStart, frame.end);
    return true;
  }

  /**
   * The newest record at or below `revision`, or null. For a deleted key it may be a tombstone or removed.
   */
  #olderVersion(head: HeadEntry, revision: number): { main: number; sub: number } | null {
    if (!head.recreated && head.createRevision > revision) return null;
    // The jump of a key's second record can only lead to its first.
    const jumps = head.jumpMain > revision || (head.depth === 1 && head.jumpMain !== 0);
    return this.#followChain(jumps ? head.jumpMain : head.main, jumps ? head.jumpSub : head.sub, revision);
  }

  #followChain(fromMain: number, fromSub: number, revision: number): { main: number; sub: number } | null {
    let main = fromMain;
    let sub = fromSub;
    while (main > revision) {
      const frame = this.records.skim(main, sub);
      if (frame === null) return null;
      readRecordHeader(frame.bytes, frame.start, header);
      if (header.previousMain === 0) return null;
      if (header.jumpMain > revision) {
        main = header.jumpMain;
        sub = header.jumpSub;
      } else {
        if (header.recreated && header.previousMain <= revision) {
          // A creation follows a tombstone. If that has been removed, its absence is costly to tell from
          // damage.
          readKeyValue(frame.bytes, header.keyValueStart, frame.end, parts);
          if (parts.version === 1) return null;
        }
        main = header.previousMain;
        sub = header.previousSub;
      }
    }
    return { main, sub };
  }
}
