/**
 * After a restore or a forced new cluster, clients may have seen revisions that the store does not have. So
 * the store skips ahead, and a read or a watch that names a skipped revision is told "compacted".
 *
 * The target comes from the clock, because only that tells two restores of one file apart. It travels in a
 * log entry, because members that were restored separately must agree on it. A restore only opens the gap.
 */
import { MAX_REVISION, type Store, type WriteTransaction } from '@quorate/mvcc';
import type { Definition } from '../operation/definition.ts';
import { flag, flags } from '../operation/fields.ts';
import { skipIndexes } from './v2/history.ts';

export interface RevisionJumpOperation {
  readonly kind: 'revision-jump';
  /** Whether it jumps although no restore has opened a gap. */
  readonly isForced: boolean;
  /** What the proposer's clock says. */
  readonly revision: number;
}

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

export const REVISION_JUMP: Definition<RevisionJumpOperation, { readonly store: Store }> = {
  kind: 'revision-jump',
  code: 21,
  level: 0,
  whenCorrupt: 'applied',
  whenFollowing: 'applied',
  write(out, { isForced, revision }) {
    out.byte(flags(isForced));
    out.number(revision);
  },
  read: (input) => ({ kind: 'revision-jump', isForced: flag(input.byte(), 0), revision: input.number() }),
  access: () => null,
  cost: () => 'administers',
  apply: (operation, { store }, { transaction }) => applyRevisionJump(store, transaction, operation),
};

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
