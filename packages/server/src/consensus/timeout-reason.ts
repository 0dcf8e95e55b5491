/** Picks the timeout error whose text points an operator at the likely cause (sem-017). */

import { NONE } from '@quorate/raft';
import { DomainError } from '../errors.ts';
import type { ConsensusHost } from './host.ts';

/**
 * @param startedMs when the proposal was made
 * @param electedMs when this member learned of the latest leader; -Infinity if there has been none
 */
export function timeoutError(member: ConsensusHost, startedMs: number, electedMs: number): DomainError {
  const duringElection = startedMs > electedMs - 2 * member.limits.electionTimeoutMs && startedMs < electedMs;
  if (duringElection) return new DomainError('TIMEOUT_DUE_TO_LEADER_FAIL');
  if (lostConnection(member, startedMs)) return new DomainError('TIMEOUT_DUE_TO_CONNECTION_LOST');
  return new DomainError('REQUEST_TIMED_OUT');
}

/** Whether a follower was cut off from its leader, or a leader from a quorum, at any time since `sinceMs`. */
function lostConnection(member: ConsensusHost, sinceMs: number): boolean {
  const { network, memberId, leader } = member;
  const stayedConnected = (id: bigint): boolean =>
    id === memberId || (network.connectedSince(id) ?? Number.POSITIVE_INFINITY) <= sinceMs;
  if (leader !== memberId) return leader !== NONE && !stayedConnected(leader);
  const members = member.members();
  return members.filter(({ id }) => stayedConnected(id)).length <= members.length / 2;
}
