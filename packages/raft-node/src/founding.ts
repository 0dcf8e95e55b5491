/**
 * Keeps nodes with an empty log from harming a cluster that exists. Such a node may be new, or may have lost
 * its folder, and it cannot tell which.
 *
 * - It campaigns only once every other founder has shown an empty log too. So two of three nodes that come
 *   back empty do not form a new cluster.
 * - It does not vote for a node that knows of committed entries. That candidate may lack a write which this
 *   node once acknowledged.
 */
import { type Message, MessageType, type NodeId, type RawNode } from '@quorate/raft';
import type { Peer } from './membership.ts';

export class FoundingGuard {
  /** The other founders that are not yet known to have an empty log. */
  readonly #unseen: Set<NodeId>;

  constructor(id: NodeId, founders: readonly Peer[]) {
    this.#unseen = new Set(founders.map((founder) => founder.id).filter((other) => other !== id));
  }

  admits({ type, from, reject, commit }: Message, raft: RawNode): boolean {
    const isRequest = type === MessageType.vote || type === MessageType.preVote;
    const isGrant = type === MessageType.preVoteResponse && !reject;
    if ((!isRequest && !isGrant) || raft.status().lastIndex > 0) return true;
    if (isRequest) return commit === 0;
    // Only a node with an empty log grants its pre-vote to another.
    this.#unseen.delete(from);
    return this.#unseen.size === 0;
  }
}
