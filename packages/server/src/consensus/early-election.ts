/**
 * Starts an election without waiting for the timeout, when the transport knows that waiting is useless:
 *
 *   - the leader's process is gone, or
 *   - a member without a leader is connected to a quorum again, as after a start.
 *
 * Both are only hints. A pre-vote comes first (thesis §9.6), which members that still hear a leader ignore,
 * so a wrong hint cannot depose a leader unless a quorum has lost it. No read and no lease depends on a
 * follower's waiting. See decision 0025.
 */

import { NONE, type NodeId, type RawNode } from '@quorate/raft';
import type { Timer } from '../env.ts';
import type { Presence } from '../transport/network.ts';
import type { Driver } from './driver.ts';
import type { ConsensusHost } from './host.ts';

/** The others get the same hint a little later, and ignore this member until then. */
const ATTEMPTS_PER_HEARTBEAT = 4;
/** By then, even a member that got no hint has given up on its leader. */
const MAX_ELECTION_TIMEOUTS = 2;

export class EarlyElection {
  readonly #member: ConsensusHost;
  readonly #node: RawNode;
  readonly #driver: Driver;
  #timer: Timer | null = null;
  /** The term at the start, or that of the latest leader. In a later one, an election may be under way. */
  #settledTerm: number;

  constructor(member: ConsensusHost, node: RawNode, driver: Driver) {
    this.#member = member;
    this.#node = node;
    this.#driver = driver;
    this.#settledTerm = node.term;
  }

  /** Call it once raft runs. Members may have connected before. */
  start(): void {
    this.#member.onLeaderChange((leader) => {
      if (leader !== NONE) this.#settledTerm = this.#node.term;
    });
    this.#onConnected(null);
  }

  /** Call it only after `start`. */
  onPresence(peer: NodeId, presence: Presence): void {
    if (presence === 'connected') this.#onConnected(peer);
    else if (peer === this.#node.leader) {
      this.#member.log('info', "the leader's process is gone: not waiting for the election timeout");
      this.#node.forgetLeader();
      this.#driver.scheduleTurn();
      this.#begin();
    }
  }

  close(): void {
    this.#timer?.cancel();
  }

  /** A voter beyond the quorum changes nothing, and a second campaign could upset the one under way. */
  #onConnected(peer: NodeId | null): void {
    if (!this.#member.config.advanceFirstElection || this.#node.term !== this.#settledTerm) return;
    const last = this.#lastOfQuorum();
    if (last === undefined) return;
    const { network } = this.#member;
    if (peer === null || network.connectedSince(peer) === network.connectedSince(last)) this.#begin();
  }

  /** The voter whose connection has completed a quorum, if there is one. */
  #lastOfQuorum(): NodeId | undefined {
    const { memberId, network } = this.#member;
    const { voters } = this.#node.status().conf;
    const connected = voters.filter((id) => id !== memberId && network.connectedSince(id) !== null);
    connected.sort((a, b) => network.connectedSince(a)! - network.connectedSince(b)!);
    return connected[Math.floor(voters.length / 2) - 1];
  }

  #begin(): void {
    const { env, limits } = this.#member;
    this.#timer?.cancel();
    this.#attempt(this.#node.term, env.monotonicMs() + MAX_ELECTION_TIMEOUTS * limits.electionTimeoutMs);
  }

  #attempt(term: number, untilMs: number): void {
    const { env, config } = this.#member;
    const node = this.#node;
    if (node.leader !== NONE || node.role === 'candidate' || node.term !== term) return;
    // Without a quorum it cannot win, but a rival that can would make way for it.
    if (this.#lastOfQuorum() === undefined) return;
    this.#driver.campaign();
    if (this.#member.ended) return;
    const hasAsked = node.role === 'pre-candidate';
    this.#timer = env.setTimer(Math.ceil(config.heartbeatMs / ATTEMPTS_PER_HEARTBEAT), () => {
      // It was refused, or has made way for a rival. Asking again could split the vote.
      const hasGivenUp = hasAsked && this.#node.role === 'follower';
      if (!hasGivenUp && env.monotonicMs() < untilMs) this.#attempt(term, untilMs);
    });
  }
}
