/**
 * The state of one node. The behaviour is in `step.ts` (term checks), `roles/`, `election.ts`,
 * `replication/`, `read-index.ts`, `membership.ts`, `leader-transfer.ts` and `proposals.ts`.
 */
import { canonicalConf, checkConf } from './confchange/conf.ts';
import { LaggingConf } from './confchange/lag.ts';
import { type RaftConfig, type ResolvedConfig, resolveConfig } from './config.ts';
import { assert } from './errors.ts';
import { Persistence } from './log/persistence.ts';
import { RaftLog } from './log/raft-log.ts';
import { addressMessage, type Message, type MessageFields } from './message.ts';
import { Outbox } from './outbox.ts';
import { ProposalDeduplicator } from './proposal-deduplicator.ts';
import { ForwardedReads } from './reads/forwarded-reads.ts';
import { LeaderReads } from './reads/leader-reads.ts';
import type { ReadState } from './ready.ts';
import type { Rules } from './rules.ts';
import { Tracker } from './tracker/tracker.ts';
import { type ConfState, type Entry, NONE, type NodeId, type Role } from './types.ts';

export class Raft {
  readonly id: NodeId;
  readonly config: ResolvedConfig;
  readonly rules: Rules;
  readonly log: RaftLog;
  readonly tracker: Tracker;
  readonly outbox = new Outbox();
  readonly persistence = new Persistence();
  /** Reads this leader has to confirm (thesis §6.4). */
  readonly reads: LeaderReads;
  /** Reads this node sent to its leader. */
  readonly forwardedReads: ForwardedReads;
  /** Answers for the host, to go out with the next `Ready`. */
  readStates: ReadState[] = [];
  unsettledReads: bigint[] = [];

  /** Never decreases. Changed only by `enterTerm`. */
  term: number;
  /** The newest term that is on the disk. */
  durableTerm: number;
  /** Whom this node voted for in `term`. */
  vote: NodeId;
  role: Role = 'follower';
  leader: NodeId = NONE;

  /** Ticks since the last sign of a leader, or since a leader last checked its quorum. */
  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** Randomised at each role change to avoid split votes (thesis §3.4). */
  electionTimeout = 0;
  /**
   * With lease reads: ticks for which this node must not vote, even in a higher term. Each heartbeat response
   * extends the leader's lease, and so restarts this. It also runs after a restart, unless no term was ever
   * persisted, in which case no response was sent (`replication/follower.ts`).
   */
  leaseVoteBlockTicks: number;

  /** A candidate whose vote for itself is not durable yet: it does not count until then. */
  ownVotePending = false;
  /** Target of a leadership transfer under way (thesis §3.10). */
  transferee: NodeId = NONE;
  /** Ticks since that transfer was asked for. */
  transferElapsed = 0;
  /** Follower: a TimeoutNow that it could not obey yet, with its last index at that time. */
  deferredTimeout: { readonly lastIndex: number; ticksLeft: number } | null = null;
  /** Leader: index of the change that removed it as a voter, or 0. */
  removedAtIndex = 0;
  /** Index of the newest possibly unapplied configuration change. It blocks proposing another. */
  pendingConfIndex = 0;
  /** The state machine's configuration while it is behind a restored snapshot. */
  readonly laggingConf = new LaggingConf();
  /** How far `hasUnappliedConfChange` has scanned the log. */
  confScannedTo: number;
  /** Leader: there may be something to send to followers. */
  replicationDue = false;
  /** Follower: up to here, its log agrees with what the leader has announced as durable. */
  announced = 0;
  /** Follower: proposals to forward with the next `Ready`. */
  forwarding: Entry[] = [];
  /** Follower: sequence number of the last forwarded message. */
  proposalNumber: bigint;
  /** Leader: the forwarded messages seen in this term. */
  readonly deduplicator = new ProposalDeduplicator();

  constructor(config: RaftConfig, rules: Rules) {
    this.config = resolveConfig(config);
    this.id = this.config.id;
    this.rules = rules;
    const { hardState, conf } = this.config.storage.initialState();
    const start = canonicalConf(config.conf ?? conf);
    checkConf(start);
    this.term = hardState.term;
    this.durableTerm = hardState.term;
    this.vote = hardState.vote;
    this.log = new RaftLog({
      storage: this.config.storage,
      rules,
      commit: hardState.commit,
      applied: config.applied,
      maxTailBytes: this.config.maxTailBytes,
      earlyApply: this.config.earlyApply,
    });
    assert(this.term >= this.log.lastTerm, 'storage: no entry is newer than the term of its node', this.term);
    this.confScannedTo = this.log.applied;
    this.tracker = new Tracker(start, {
      maxCount: this.config.maxInflightMessages,
      maxBytes: this.config.maxInflightBytes,
    });
    this.reads = new LeaderReads(this.config);
    const incarnation = BigInt(this.config.random(2 ** 32));
    this.forwardedReads = new ForwardedReads(this.config, incarnation);
    this.proposalNumber = incarnation << 32n;
    this.leaseVoteBlockTicks =
      this.config.readOnly === 'lease' && this.term > 0 ? this.config.electionTicks : 0;
    this.drawElectionTimeout();
  }

  get conf(): ConfState {
    return this.tracker.conf;
  }

  get leading(): boolean {
    return this.role === 'leader';
  }

  /** Whether this node is the only voter, and so a quorum by itself. */
  get isSoleVoter(): boolean {
    const { voters, votersOutgoing } = this.conf;
    return votersOutgoing.length === 0 && voters.length === 1 && voters[0] === this.id;
  }

  /** Whether this node and `other` are a quorum. Two of three voters always are. */
  isQuorumWith(other: NodeId): boolean {
    return this.rules.reached(this.conf, (id) => (id === this.id || id === other ? 1 : 0)) === 1;
  }

  /** Until it commits an entry in its own term, a leader's commit index may be stale (thesis §6.4). */
  get hasCommittedInTerm(): boolean {
    return this.log.termOrUnknown(this.log.committed) === this.term;
  }

  /** Whether a leader's lease may depend on this node not voting. */
  get leaseBlocksVote(): boolean {
    return this.rules.leaseBlocksVote(this.leaseVoteBlockTicks) && !this.isSoleVoter;
  }

  drawElectionTimeout(): void {
    this.electionTimeout = this.config.electionTicks + this.config.random(this.config.electionTicks);
  }

  /** Resets the state for a role change. The vote is kept unless the term changes (thesis §3.4). */
  enterTerm(term: number): void {
    if (term !== this.term) {
      this.term = term;
      this.vote = NONE;
      // A proposal is appended in the term in which it was made, or never (`RawNode.propose`).
      this.forwarding = [];
    }
    this.leader = NONE;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.drawElectionTimeout();
    this.ownVotePending = false;
    this.transferee = NONE;
    this.deferredTimeout = null;
    this.removedAtIndex = 0;
    this.pendingConfIndex = 0;
    this.replicationDue = false;
    this.announced = 0;
    this.tracker.resetVotes();
    this.tracker.resetProgress(this.log.lastIndex + 1);
    this.reads.reset();
    this.forwardedReads.dropAll();
    this.deduplicator.reset();
  }

  /** A message of the current term unless `fields` says otherwise. */
  compose(to: NodeId, fields: MessageFields): Message {
    return addressMessage(this.id, to, fields.term ?? this.term, fields);
  }

  send(to: NodeId, fields: MessageFields): void {
    this.outbox.send(this.compose(to, fields));
  }

  /** Sends a vote or acknowledgement once all state so far is durable. */
  sendAfterPersist(to: NodeId, fields: MessageFields): void {
    if (this.rules.answersBeforePersisting()) this.send(to, fields);
    else this.outbox.sendAfterPersist(this.compose(to, fields));
  }
}
