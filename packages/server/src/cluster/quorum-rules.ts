/**
 * etcd's strict reconfiguration check: refuses membership changes that could cost the quorum.
 *
 * After the change, a quorum of the voters must have started (published a name), and a quorum must be stably
 * connected to this member. The check runs before proposing, since a cluster without a quorum cannot undo it.
 *
 *     three members, one never started     adding a fourth needs 3 of 4 started: refused
 *     three members, one down              removing the dead one leaves 2 of 2: allowed
 *                                          removing a live one leaves 1 of 2: refused
 *
 * Unlike etcd's, a leader does not count on a member whose log is stuck (`../consensus/health.ts`).
 */
import type { ErrorCode } from '@quorate/proto';
import type { MembershipChange } from '../membership/change.ts';
import type { MemberInfo } from '../membership/members.ts';

/** A connection counts as stable after this long (sem-164). */
export const HEALTH_INTERVAL_MS = 5_000;

export interface QuorumView {
  readonly members: readonly MemberInfo[];
  /** The local member, which always counts as connected. */
  readonly self: bigint;
  /** Whether `id` has been connected for at least `HEALTH_INTERVAL_MS`. */
  readonly stablyConnected: (id: bigint) => boolean;
  readonly connected: (id: bigint) => boolean;
  /** Unlike one that is down, it keeps a leader in office, which logs a change that may commit much later. */
  readonly isStuck: (id: bigint) => boolean;
}

export interface Refusal {
  readonly code: ErrorCode;
  /** Explanation for the log. */
  readonly reason: string;
}

const quorumOf = (votersCount: number): number => Math.floor(votersCount / 2) + 1;
const isStarted = (member: MemberInfo): boolean => member.name !== '';
const votersOf = (view: QuorumView): readonly MemberInfo[] =>
  view.members.filter(({ isLearner }) => !isLearner);

/** Why a member cannot be added, or null (sem-163, sem-164). */
export function refuseAdd(view: QuorumView, isLearner: boolean): Refusal | null {
  const voters = votersOf(view);
  if (!isLearner) {
    const refusal = refuseEnlarged(voters, 0);
    if (refusal !== null) return refusal;
  }
  if (voters.length <= 1) return null;
  const wanted = quorumOf(voters.length + 1);
  const connected = countConnected(view, voters);
  if (connected >= wanted) return null;
  return {
    code: 'UNHEALTHY_CLUSTER',
    reason: `${connected} of ${voters.length} voters are in contact; with one more, ${wanted} are needed to decide`,
  };
}

/** Why a learner cannot be promoted, or null. The learner counts as started (sem-167). */
export function refusePromote(view: QuorumView): Refusal | null {
  return refuseEnlarged(votersOf(view), 1);
}

/** Why `id` cannot be removed, or null (sem-165). */
export function refuseRemove(view: QuorumView, id: bigint): Refusal | null {
  const voters = votersOf(view);
  // Learners and unknown ids do not affect the quorum.
  if (!voters.some((member) => member.id === id)) return null;
  const rest = voters.filter((member) => member.id !== id);
  const started = rest.filter(isStarted).length;
  const wanted = quorumOf(rest.length);
  if (rest.length === 0 || started < wanted) {
    return {
      code: 'MEMBER_NOT_ENOUGH_STARTED',
      reason:
        rest.length === 0
          ? 'the only voter cannot be removed'
          : `${started} of the ${rest.length} voters that remain have started; ${wanted} are needed to decide`,
    };
  }
  // A member that is down contributes nothing to the current quorum.
  if (id !== view.self && !view.connected(id)) return null;
  // Like etcd, subtract the member even if its connection is too recent to have been counted.
  const connected = countConnected(view, voters);
  const needed = view.isStuck(id) ? wanted : wanted + 1;
  if (connected >= needed) return null;
  return {
    code: 'UNHEALTHY_CLUSTER',
    reason:
      `${connected} of ${voters.length} voters have been in contact for ${HEALTH_INTERVAL_MS / 1000} s; ` +
      `${needed} must be, so that a quorum of ${wanted} is left`,
  };
}

/** Why a change that has waited can no longer be made, or null. Adding a learner is always safe. */
export function refuseChange(view: QuorumView, change: MembershipChange): Refusal | null {
  switch (change.kind) {
    case 'add':
      return change.isLearner ? null : refuseAdd(view, false);
    case 'promote':
      return view.members.some(({ id, isLearner }) => id === change.id && isLearner)
        ? refusePromote(view)
        : null;
    case 'remove':
      return refuseRemove(view, change.id);
  }
}

/** @param startedCount 1 if the new voter is already running, otherwise 0 */
function refuseEnlarged(voters: readonly MemberInfo[], startedCount: number): Refusal | null {
  const before = voters.filter(isStarted).length;
  // A single member must be able to add a second, which cannot start before it is added.
  if (before === 1 && voters.length === 1) return null;
  const started = before + startedCount;
  const wanted = quorumOf(voters.length + 1);
  if (started >= wanted) return null;
  return {
    code: 'MEMBER_NOT_ENOUGH_STARTED',
    reason: `${started} of ${voters.length + 1} voters would have started; ${wanted} are needed to decide`,
  };
}

function countConnected(view: QuorumView, voters: readonly MemberInfo[]): number {
  return voters.filter(({ id }) => (id === view.self || view.stablyConnected(id)) && !view.isStuck(id))
    .length;
}
