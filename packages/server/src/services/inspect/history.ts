/** The versions of a key, and the revision at a time. Both come from the stamps that records carry. */
import type { Callback, Cancellable, RevisionAnnotation, Store } from '@quorate/mvcc';
import type {
  HistoryRequest,
  HistoryResponse,
  Init,
  RevisionAtRequest,
  RevisionAtResponse,
} from '@quorate/proto';
import { readTime } from '../../apply/stamp.ts';
import { DomainError } from '../../errors.ts';
import type { ResponseHeader } from '../header.ts';
import { bounded } from './bounds.ts';

const PAGE_BYTES = 1 << 20;
/** A page, and the response that is made of it. */
export const HISTORY_BYTES: number = 2 * PAGE_BYTES;
/** That of the first write to a store. */
const FIRST_REVISION = 2;

export function readHistory(
  store: Store,
  header: ResponseHeader,
  { key, revision, limit, keysOnly }: HistoryRequest,
  call: Cancellable,
  done: Callback<Init<HistoryResponse>>,
): void {
  const options = { key, revision: Number(revision), limit: bounded(limit, 100), keysOnly };
  store.history(
    { ...options, maxBytes: PAGE_BYTES },
    (error, history) => {
      if (history === null) return done(error, null);
      done(null, {
        header: header.encode(history.revision),
        versions: history.versions.map(({ record, annotation }) => ({
          kv: record.encoded,
          deleted: record.tombstone,
          origin: annotation.length === 0 ? undefined : annotation,
        })),
        more: history.more,
        compactRevision: Math.max(0, history.compactRevision),
      });
    },
    call,
  );
}

export function revisionAt(
  store: Store,
  header: ResponseHeader,
  { timeMs }: RevisionAtRequest,
  done: Callback<Init<RevisionAtResponse>>,
): void {
  let found: { revision: number; timeMs: number };
  try {
    found = findRevision(store, Number(timeMs));
  } catch (error) {
    done(error as Error, null);
    return;
  }
  done(null, { header: header.encode(store.revision), ...found });
}

/**
 * A binary search. Revisions without a stamp are taken to be older than all others, and are never the answer.
 * @throws DomainError TIME_UNKNOWN
 */
function findRevision(store: Store, timeMs: number): { revision: number; timeMs: number } {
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
