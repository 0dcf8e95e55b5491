/**
 * Disaster recovery: turns one member's log into that of a single-member cluster (`--force-new-cluster`).
 *
 * The whole log is treated as committed, because any part of its tail may have been acknowledged. Entries
 * that remove all other members are appended, so a later start without the flag gives the same result. A
 * removed member that reaches this one is refused in the handshake, and exits. Those that reach only each
 * other may carry on as the old cluster, so they must never be restarted with their data.
 *
 * The one exception is an uncommitted removal of this member itself, which is replaced by an empty entry.
 *
 * The others are asked only whether they run (`checkQuorumIsLost`). Once removed, they are never contacted.
 */
import {
  type ConfChange,
  type ConfState,
  decodeConfChange,
  type Entry,
  EntryType,
  encodeConfChange,
  type HardState,
  NONE,
} from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import { encodeEntry } from '../apply/entry-codec.ts';
import { revisionJump } from '../apply/revision-jump.ts';
import { entriesFrom } from '../consensus/wal-storage.ts';
import { decodeChange, encodeChange, type MembershipChange } from '../membership/change.ts';
import { hasStarted, type MemberInfo, MemberRemovedError } from '../membership/members.ts';
import type { FetchCluster, MemberIdentity } from '../transport/owner.ts';
import { BootstrapError } from './bootstrap.ts';

/** Marks a forced change: the sequence numbers of real requests start at 1. */
const NO_REQUEST = { origin: 0, sequence: 0 } as const;
const NO_DATA = new Uint8Array(0);
const PROBE_MS = 3_000;

export interface ForcedCluster {
  /** Entries to append. They may overwrite the tail of the log. */
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
  readonly removedCount: number;
}

/**
 * @param applied the applied index and the configuration at it; the log holds all later entries
 * @throws MemberRemovedError if this member's removal is committed
 * @throws BootstrapError if the log ends before this member was added
 */
export function forceNewCluster(
  wal: Pick<Wal, 'entries' | 'term' | 'lastIndex'>,
  self: bigint,
  applied: { readonly index: number; readonly conf: ConfState },
  hardState: HardState,
  wallMs: number,
): ForcedCluster {
  const last = wal.lastIndex();
  // Every id that may be a member at the end of the log.
  const ids = new Set([...applied.conf.voters, ...applied.conf.learners]);
  let wasLearner = applied.conf.learners.includes(self);
  // The log from this member's removal onwards, with the removal blanked out.
  const rewritten: Entry[] = [];
  for (const entry of entriesFrom(wal, applied.index + 1)) {
    const steps = stepsOf(entry);
    for (const { id } of steps) ids.add(id);
    wasLearner ||= steps.some(({ kind, id }) => kind === 'add-learner' && id === self);
    if (steps.some(({ kind, id }) => kind === 'remove-node' && id === self)) {
      if (entry.index <= hardState.commit) throw new MemberRemovedError();
      rewritten.push({ index: entry.index, term: entry.term, type: EntryType.normal, data: NO_DATA });
    } else if (rewritten.length > 0) rewritten.push(entry);
  }
  if (!ids.has(self)) {
    throw new BootstrapError(
      'this member had not finished joining, so it cannot begin a new cluster: use another, or restore a snapshot',
    );
  }
  // Redundant changes, such as removing a member twice, are harmlessly refused when applied.
  const changes: MembershipChange[] = [];
  if (wasLearner) changes.push({ kind: 'promote', id: self });
  for (const id of ids) if (id !== self) changes.push({ kind: 'remove', id });
  const term = Math.max(hardState.term, wal.term(last) ?? 0);
  const appended = changes.map(
    (change, position): Entry => ({
      index: last + 1 + position,
      term,
      type: EntryType.confChange,
      data: encodeConfChange(encodeChange(NO_REQUEST, change)),
    }),
  );
  // The others may have committed more than this log holds, and clients may have seen that.
  const jump = encodeEntry(NO_REQUEST.origin, NO_REQUEST.sequence, revisionJump(wallMs, true));
  appended.push({ index: last + 1 + appended.length, term, type: EntryType.normal, data: jump });
  const vote = term === hardState.term ? hardState.vote : NONE;
  return {
    entries: [...rewritten, ...appended],
    hardState: { term, vote, commit: last + appended.length },
    removedCount: changes.filter(({ kind }) => kind === 'remove').length,
  };
}

/**
 * A quorum may hold acknowledged writes that this member lacks, and needs no force to go on.
 * @throws BootstrapError if the voters that answer are one, together with this member
 */
export async function checkQuorumIsLost(
  { clusterId, memberId }: MemberIdentity,
  members: readonly MemberInfo[],
  fetchCluster: FetchCluster | undefined,
): Promise<void> {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const others = voters.filter(({ id }) => id !== memberId);
  const views = await Promise.all(
    others.map(({ peerUrls }) => fetchCluster?.(peerUrls, PROBE_MS).catch(() => undefined)),
  );
  // One that knows of no started member has lost its data, and waits to form the cluster again.
  const running = others.filter((_, at) => {
    const view = views[at];
    return view?.clusterId === clusterId && view.members.some(hasStarted);
  });
  const votes = running.length + voters.length - others.length;
  if (running.length === 0 || 2 * votes <= voters.length) return;
  const urls = running.flatMap(({ peerUrls }) => peerUrls).toSorted();
  throw new BootstrapError(
    `--force-new-cluster is refused, because this member has a quorum with ${urls.join(', ')}: ` +
      'start it without the flag. To abandon those members and the writes that only they have, stop them first',
  );
}

/** The members that a forced start has removed in entries after `appliedIndex`. */
export function abandonedMembers(
  wal: Pick<Wal, 'entries' | 'lastIndex'>,
  appliedIndex: number,
): ReadonlySet<bigint> {
  const ids = new Set<bigint>();
  for (const { type, data } of entriesFrom(wal, appliedIndex + 1)) {
    if (type !== EntryType.confChange) continue;
    const { request, change } = decodeChange(decodeConfChange(data));
    const isForced = request?.origin === NO_REQUEST.origin && request.sequence === NO_REQUEST.sequence;
    if (isForced && change?.kind === 'remove') ids.add(change.id);
  }
  return ids;
}

function stepsOf({ type, data }: Entry): ConfChange['steps'] {
  return type === EntryType.confChange ? decodeConfChange(data).steps : [];
}
