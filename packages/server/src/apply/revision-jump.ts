/**
 * After a restore or a forced new cluster, clients may have seen revisions that the store does not have. So
 * the store skips ahead, and a read or a watch that names a skipped revision is told "compacted".
 *
 * The target comes from the clock, because only that tells two restores of one file apart. It travels in a
 * log entry, because members that were restored separately must agree on it. A restore only opens the gap.
 */
import { MAX_REVISION, type Store, type WriteTransaction } from '@quorate/mvcc';
import type { RevisionJumpOperation } from './operations.ts';
import { skipIndexes } from './v2/history.ts';

/**
 * The clock counts revisions from here. Changing either constant could make a later restore jump less far.
 */
const EPOCH_MS = Date.UTC(2026, 0, 1);
const REVISIONS_PER_MS = 10;
/** For a store that is ahead of the clock. */
const FALLBACK_JUMP = 1_000_000_000;
/** Of the revisions that are left. The rest is for the writes that follow. */
const MAX_SHARE = 7 / 8;

export function revisionJump(wallMs: number, isForced: boolean): RevisionJumpOperation {
  const revision = Math.max(0, Math.floor((wallMs - EPOCH_MS) * REVISIONS_PER_MS));
  return { kind: 'revision-jump', isForced, revision };
}

export function applyRevisionJump(
  store: Store,
  transaction: WriteTransaction,
  operation: RevisionJumpOperation,
): void {
  // Each leader proposes one until it has seen the gap closed.
  if (!operation.isForced && store.gaps.openAfter === null) return;
  const { revision } = store;
  const wanted = operation.revision > revision ? operation.revision - revision : FALLBACK_JUMP;
  const target = revision + Math.min(wanted, Math.floor((MAX_REVISION - revision) * MAX_SHARE));
  skipIndexes(store, transaction, target);
  transaction.skipTo(target);
}
