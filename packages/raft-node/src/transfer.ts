/**
 * A transfer of leadership (thesis §3.10). The leader takes no proposals for up to an election timeout while
 * it waits for its successor. So a transfer is not begun while that node is silent, and is never begun twice.
 */
import type { NodeId } from '@quorate/raft';
import { ELECTION_TICKS, RETRY_TICKS } from './clock.ts';
import type { Driver } from './driver.ts';
import { RaftNodeError } from './errors.ts';
import type { Goal } from './goals.ts';

/** By then the leader has given up, and an election that it did cause has ended. */
const OUTCOME_TICKS = RETRY_TICKS + 2 * ELECTION_TICKS;

export function transferTo(to: NodeId, driver: Driver): Goal {
  const { raft, clock } = driver;
  let silentSince: number | null = null;
  let begunAt: number | null = null;
  return {
    isReached(): boolean {
      if (driver.membership().get(to)?.role !== 'voter') {
        throw new RaftNodeError('INVALID', `node ${to} is not a voter`);
      }
      if (raft.leader === to) return true;
      if (begunAt !== null && clock.now > begunAt + OUTCOME_TICKS) {
        throw new RaftNodeError('TIMEOUT', `node ${to} did not take over in time: ${driver.explain()}`);
      }
      if (silentSince !== null && clock.now > silentSince + ELECTION_TICKS) {
        throw new RaftNodeError('UNAVAILABLE', `node ${to} does not answer: ${driver.explain()}`);
      }
      return false;
    },
    attempt(): boolean {
      // The request may be lost. Repeating it while the leader still waits does not prolong the pause.
      if (begunAt !== null) return clock.now <= begunAt + RETRY_TICKS && raft.transferLeadership(to).accepted;
      silentSince = isSilent(to, driver) ? (silentSince ?? clock.now) : null;
      if (silentSince === null && raft.transferLeadership(to).accepted) begunAt = clock.now;
      return begunAt !== null;
    },
  };
}

function isSilent(id: NodeId, { raft, reports }: Driver): boolean {
  if (reports.lastOf(id) !== undefined) return reports.freshOf(id) === undefined;
  return raft.status().progress.some((follower) => follower.id === id && !follower.recentlyActive);
}
