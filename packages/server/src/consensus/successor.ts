/** This is the one rule for choosing the member to which a leader hands over. */
import type { NodeId, Status } from '@quorate/raft';
import type { Network } from '../transport/network.ts';

/** What a leader knows of another member. */
export interface Follower {
  readonly id: NodeId;
  readonly isVoter: boolean;
  /** When the present connection was made, or null if there is none. */
  readonly connectedSinceMs: number | null;
  /** Whether its log has all committed entries. Otherwise writes pause until it has them. */
  readonly hasLog: boolean;
  /** Whether it has just shown that its store keeps up. Raft itself does not tell. */
  readonly hasStore: boolean;
}

/**
 * What the successor must be known to have. A leader that stops takes `any` voter. One that is unwell stays,
 * unless another has a sound `log`, or a sound `store` as well.
 */
export type Requirement = 'any' | 'log' | 'store';

/** Prefers a voter that has all committed entries, and then the one that is connected longest (sem-173). */
export function chooseSuccessor(followers: readonly Follower[], requirement: Requirement): NodeId | null {
  const [best] = followers
    .filter(({ isVoter, connectedSinceMs }) => isVoter && connectedSinceMs !== null)
    .filter(
      ({ hasLog, hasStore }) => requirement === 'any' || (hasLog && (requirement === 'log' || hasStore)),
    )
    .sort((a, b) => Number(b.hasLog) - Number(a.hasLog) || a.connectedSinceMs! - b.connectedSinceMs!);
  return best?.id ?? null;
}

/** Returns the other members as raft and the network see them. Only a leader has any. */
export function followersOf(
  { id: self, progress, hardState }: Status,
  network: Network,
): (Follower & { readonly match: number; readonly isActive: boolean })[] {
  return progress
    .filter(({ id }) => id !== self)
    .map(({ id, learner, match, recentlyActive }) => ({
      id,
      isVoter: !learner,
      connectedSinceMs: network.connectedSince(id),
      hasLog: match >= hardState.commit,
      hasStore: false,
      match,
      isActive: recentlyActive,
    }));
}
