/**
 * Majority quorums. An empty set of voters agrees to everything, so that the unused half of a joint
 * configuration never blocks. Read next: `joint.ts`.
 */
import type { NodeId } from '../types.ts';

/** `pending` while the missing votes could still decide either way. */
export type VoteResult = 'won' | 'lost' | 'pending';

/** How many voters make a majority of `voterCount`. */
export function majority(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

/**
 * The highest value that a majority has reached: 7 for 9, 7, 7, 3, 0. Used for match indexes (thesis §3.6.2)
 * and read rounds.
 * @param reached each voter's value, 0 if unknown
 * @returns `Infinity` if there are no voters
 */
export function majorityReached(voters: readonly NodeId[], reached: (id: NodeId) => number): number {
  if (voters.length === 0) return Number.POSITIVE_INFINITY;
  const sorted = voters.map((id) => reached(id)).sort((a, b) => a - b);
  return sorted[voters.length - majority(voters.length)]!;
}

/** Tallies an election (thesis §3.4). `vote` returns undefined for a voter that has not answered. */
export function majorityVote(
  voters: readonly NodeId[],
  vote: (id: NodeId) => boolean | undefined,
): VoteResult {
  if (voters.length === 0) return 'won';
  let granted = 0;
  let missing = 0;
  for (const id of voters) {
    const answer = vote(id);
    if (answer === undefined) missing += 1;
    else if (answer) granted += 1;
  }
  const needed = majority(voters.length);
  if (granted >= needed) return 'won';
  return granted + missing >= needed ? 'pending' : 'lost';
}
