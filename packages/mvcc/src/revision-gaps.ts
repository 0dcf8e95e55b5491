/**
 * Revisions that the store has skipped, because a history that was lost may have used them. They cannot be
 * read, while those before and after can.
 *
 * A gap is *open* from the loss until `WriteTransaction.skipTo` gives it its end. Each is a row of a meta
 * table, so snapshots carry it: the last revision before it, then the first one after it or nothing.
 */
import { EMPTY } from './bytes.ts';
import type { RowVisitor } from './callbacks.ts';
import { readMain, writeUint64 } from './format/revision.ts';

export const GAPS_TABLE = 'revision_gaps';

/** Both bounds are revisions of the store. Those between them are not. */
interface Gap {
  readonly after: number;
  readonly until: number;
}

export class RevisionGaps {
  /** In order. */
  readonly #closed: Gap[] = [];
  /** The last revision before the open gap, or null. */
  readonly openAfter: number | null = null;

  constructor(scan: (table: string, visit: RowVisitor) => void) {
    let openAfter: number | null = null;
    scan(GAPS_TABLE, (key, value) => {
      if (value.length === 0) openAfter ??= readMain(key, 0);
      else this.#closed.push({ after: readMain(key, 0), until: readMain(value, 0) });
      return true;
    });
    this.openAfter = openAfter;
  }

  /** Whether `revision` was skipped. */
  has(revision: number): boolean {
    for (const { after, until } of this.#closed) if (after < revision && revision < until) return true;
    return false;
  }

  /** The revision that the store reached from `revision` without a write. */
  reachedFrom(revision: number): number {
    let reached = revision;
    for (const { after, until } of this.#closed) if (after <= reached && reached < until) reached = until;
    return reached;
  }

  /** The revision that lies `count` writes before `revision`. */
  before(revision: number, count: number): number {
    let earlier = revision - count;
    for (const { after, until } of this.#closed.toReversed())
      if (until <= revision && earlier < until) earlier -= until - after;
    return earlier;
  }
}

/** @param until null for an open gap */
export function gapRow(after: number, until: number | null): [key: Uint8Array, value: Uint8Array] {
  return [encode(after), until === null ? EMPTY : encode(until)];
}

function encode(revision: number): Uint8Array {
  const bytes = new Uint8Array(8);
  writeUint64(bytes, 0, revision);
  return bytes;
}
