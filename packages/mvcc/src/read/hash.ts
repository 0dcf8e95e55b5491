/**
 * HashKV: a CRC-32C of the history up to a revision, identical to etcd's for the same history.
 *
 *   "key", then per record: main (8 bytes), "_", sub (8 bytes), ["t" for a tombstone], KeyValue
 *
 * It covers every record above the compact revision C. A record at or below C counts only if it is still its
 * key's newest at the hashed revision, and never if it is a tombstone (as in etcd 3.5.16 and later). One
 * quirk of etcd is reproduced: if no key is live at the hashed revision, every put that survives compaction
 * counts.
 *
 * The result must not depend on how far physical removal has got. So a first scan finds superseded records
 * through their successors' pointers, starting where removal has finished or the record cache begins.
 */

import { EMPTY } from '../bytes.ts';
import { BufferedCrc } from '../format/crc.ts';
import { KeyValueParts, readKeyValue } from '../format/key-value.ts';
import { writeUint64 } from '../format/revision.ts';
import { LogCursor } from '../records/log-cursor.ts';
import type { HashResult } from '../types.ts';
import type { HistoryRead } from './history-pins.ts';
import { RevisionMap } from './revision-map.ts';
import type { ReadView } from './view.ts';

const REVISION_BYTES = 17;

export class HistoryHash implements HistoryRead<HashResult> {
  /** The compact revision when it began. */
  readonly oldestRevision: number;
  readonly #view: ReadView;
  readonly #revision: number;
  readonly #pointers: LogCursor;
  readonly #records: LogCursor;
  readonly #parts = new KeyValueParts();
  readonly #superseded = new RevisionMap();
  #anyAlive = false;
  #aliveFrom: Uint8Array | null = EMPTY;
  readonly #crc = new BufferedCrc('key');
  /** Each record's two numbers replace the dots. */
  readonly #revisionKey = new TextEncoder().encode('........_........t');

  /**
   * @param removalFinished the compact revision whose physical removal is complete
   * @throws CompactedError, FutureRevisionError
   */
  constructor(view: ReadView, wanted: number, removalFinished: number) {
    const revision = wanted === 0 ? view.revision : wanted;
    // For a negative revision etcd returns the hash of an empty history.
    if (revision > 0) view.checkReadable(revision);
    this.oldestRevision = view.compactRevision;
    this.#view = view;
    this.#revision = revision;
    this.#pointers = LogCursor.afterRemoval(view.records, removalFinished, revision);
    this.#records = new LogCursor(view.records, 0, revision);
  }

  step(clockMs: () => number, deadlineMs: number): HashResult | null {
    const outOfTime = (): boolean => clockMs() >= deadlineMs;
    const compactRevision = this.oldestRevision;
    if (compactRevision >= 0 && !(this.#findSuperseded(outOfTime) && this.#findAlive(outOfTime))) return null;
    const ended = this.#records.scan(outOfTime, (main, sub, frame) => {
      if (main > compactRevision || this.#kept(main, sub)) this.#add(main, sub, frame.bytes, frame.end);
      return true;
    });
    if (!ended) return null;
    return { hash: this.#crc.digest(), hashRevision: this.#revision, compactRevision };
  }

  /** Returns false if it ran out of time. */
  #findSuperseded(outOfTime: () => boolean): boolean {
    return this.#pointers.scan(outOfTime, (main) => {
      const { previousMain, previousSub } = this.#pointers.header;
      if (previousMain !== 0 && previousMain <= this.oldestRevision) {
        this.#superseded.add(previousMain, previousSub, main > this.oldestRevision);
      }
      return true;
    });
  }

  /** Finds out whether any key is live at the hashed revision. Returns false if it ran out of time. */
  #findAlive(outOfTime: () => boolean): boolean {
    const deletedAfter = this.#view.deletedAfter(this.#revision);
    while (this.#aliveFrom !== null) {
      const { items, next } = this.#view.heads.scan(this.#aliveFrom, null, deletedAfter, 64);
      this.#anyAlive = items.some(({ head }) => this.#view.versionAt(head, this.#revision) !== null);
      this.#aliveFrom = this.#anyAlive ? null : next;
      if (this.#aliveFrom !== null && outOfTime()) return false;
    }
    return true;
  }

  #kept(main: number, sub: number): boolean {
    if (this.#records.header.tombstone) return false;
    const afterCompaction = this.#superseded.get(main, sub);
    // A record superseded only after C survives compaction, so etcd hashes it if no key is live.
    return afterCompaction === undefined || (afterCompaction && !this.#anyAlive);
  }

  #add(main: number, sub: number, bytes: Uint8Array, end: number): void {
    const { keyValueStart, tombstone } = this.#records.header;
    // etcd stores only the key of a tombstone. Ours also has the mod revision, for watchers.
    if (tombstone) readKeyValue(bytes, keyValueStart, end, this.#parts);
    writeUint64(this.#revisionKey, 0, main);
    writeUint64(this.#revisionKey, 9, sub);
    this.#crc.update(this.#revisionKey, 0, tombstone ? REVISION_BYTES + 1 : REVISION_BYTES);
    this.#crc.update(bytes, keyValueStart, tombstone ? this.#parts.keyEnd : end);
  }
}
