/** Finds the revision that was current at a time, by the stamps of the revisions. */
import type { RevisionAnnotation, Store } from '@quorate/mvcc';
import { readTime } from '../apply/stamp.ts';
import { DomainError } from '../errors.ts';

/** That of the first write to a store. */
const FIRST_REVISION = 2;

/**
 * A binary search. Revisions without a stamp are taken to be older than all others, and are never the answer.
 * @throws DomainError TIME_UNKNOWN
 */
export function findRevision(store: Store, timeMs: number): { revision: number; timeMs: number } {
  let last: RevisionAnnotation | null = null;
  for (let low = Math.max(1, store.compactRevision), high = store.revision; low <= high;) {
    const middle = low + Math.floor((high - low) / 2);
    const next = store.annotationFrom(middle);
    if (next === null || (next.annotation.length > 0 && readTime(next.annotation, 0) > timeMs))
      high = middle - 1;
    else {
      last = next;
      low = next.revision + 1;
    }
  }
  if (last !== null && last.annotation.length > 0)
    return { revision: last.revision, timeMs: readTime(last.annotation, 0) };
  const isWhole = store.revision < FIRST_REVISION || store.annotationFrom(1)?.revision === FIRST_REVISION;
  if (last === null && isWhole && store.compactRevision < FIRST_REVISION) return { revision: 1, timeMs: 0 };
  throw new DomainError('TIME_UNKNOWN');
}
