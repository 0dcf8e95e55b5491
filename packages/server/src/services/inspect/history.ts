/** The versions of a key, and the revision at a time. Both come from the stamps that records carry. */
import type { Callback, Cancellable, Store } from '@quorate/mvcc';
import type {
  HistoryRequest,
  HistoryResponse,
  Init,
  RevisionAtRequest,
  RevisionAtResponse,
} from '@quorate/proto';
import { findRevision } from '../../member/revision-at.ts';
import type { ResponseHeader } from '../header.ts';
import { bounded } from './bounds.ts';

const PAGE_BYTES = 1 << 20;
/** A page, and the response that is made of it. */
export const HISTORY_BYTES: number = 2 * PAGE_BYTES;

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
