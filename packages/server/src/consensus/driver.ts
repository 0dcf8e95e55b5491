/**
 * The driver does the I/O for raft, which only makes decisions. One turn (`#turn`) runs in this order:
 *
 *   1. Give raft the batched proposals, the next configuration change and one ReadIndex request.
 *   2. For each `Ready` that raft produces (`#handleReady`):
 *        a. send the messages that need not wait for this member's disk, such as a leader's appends;
 *        b. start appending the entries and the hard state to the WAL (`#append`);
 *        c. flush the network, and pass the committed entries to the apply loop;
 *        d. release the confirmed reads.
 *   3. When the WAL reports the fdatasync (`#onDurable`), send the messages that waited for it, tell raft
 *      what is persisted, and run the next turn.
 *
 * What must be durable before what:
 *
 *   - Term, vote and entries before the vote or append response that promises them.
 *   - An entry on a quorum before it is committed, and so before it is applied and answered. A leader counts
 *     its own copy only after step 3: between 2b and 3 is where a write waits for the disk. Among three
 *     voters it then tells the followers, which commit what they hold too (decision 0021).
 *   - An entry in the WAL before its effects in the store. It may be applied earlier, if others have
 *     committed it, so the store asks before it flushes (decision 0026).
 *   - A snapshot in the store before the WAL restarts after it (`../snapshots/installer.ts`).
 *   - The commit index before nothing: it can be learned again, so it is saved with the next append. That of
 *     a membership change is saved at once, and a removal is applied only after that (`commit-gate.ts`).
 *
 * Proposals that arrive during a leader's append wait and form the next one (group commit).
 * Read next: `proposal-batcher.ts`, `commit-delay.ts`, `stragglers.ts`, `../apply/apply-loop.ts`.
 */

import {
  ConfChangeError,
  type ConfState,
  decodeMessage,
  type Entry,
  EntryType,
  type HardState,
  type Message,
  MessageType,
  NONE,
  type NodeId,
  ProtocolError,
  type RawNode,
  type Ready,
  type Role,
  type Snapshot,
  type SoftState,
  type Status,
} from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import type { Env, Timer } from '../env.ts';
import { assert } from '../failures/assert.ts';
import type { Failpoint } from '../failures/failpoints.ts';
import type { OutgoingSnapshots } from '../snapshots/outgoing.ts';
import type { Network, PeerReport } from '../transport/network.ts';
import { CommitDelay } from './commit-delay.ts';
import { CommitGate } from './commit-gate.ts';
import { ConfigChanges, type Recheck } from './config-changes.ts';
import { withLeadersTime } from './entry-check.ts';
import type { ClusterTime } from './host.ts';
import { MessageSender } from './message-sender.ts';
import { ProposalBatcher } from './proposal-batcher.ts';
import type { Proposals } from './proposals.ts';
import type { Reads } from './reads.ts';
import { Stragglers } from './stragglers.ts';
import { SyncMonitor } from './sync-monitor.ts';
import { type Tick, Ticker } from './ticker.ts';
import type { WalStorage } from './wal-storage.ts';

export interface DriverOptions {
  readonly node: RawNode;
  readonly wal: Wal;
  /** The storage that `node` reads from. */
  readonly storage: WalStorage;
  readonly snapshots: OutgoingSnapshots;
  readonly network: Network;
  readonly env: Env;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly failpoint: Failpoint;
  readonly tickMs: number;
  /** While the cluster is forming, raft gets neither messages nor ticks, so it cannot vote or campaign. */
  readonly formation?: { readonly isForming: boolean; heardFrom(peer: NodeId): void };
  /** While a member with a full disk stands back, raft gets no messages. */
  readonly standBack?: { admits(bytes: number): boolean };
  /** The term of the last applied entry. */
  appliedTerm(): number;
  /** Validates proposals forwarded by a follower. @throws ProtocolError to keep them out of the log */
  checkForwarded?(entries: readonly Entry[]): void;
  /** Gives a leader's proposals their time. Schedule a turn once it is set. */
  readonly clock?: ClusterTime;
  /** Whether a forwarded configuration change is safe now. If not, that copy is dropped for good. */
  admitsChange?(entry: Entry, from: NodeId): boolean;
  /** Receives each entry that this member appends as the leader, before any other member has it. */
  onLeaderAppend?(entries: readonly Entry[]): void;
  /** Receives each committed entry once, in order. Report progress through `Driver.applied`. */
  onCommitted(entries: readonly Entry[]): void;
  /** Raft accepted a snapshot. The driver handles no further `Ready` until `restartLog` has completed. */
  onSnapshot(snapshot: Snapshot, restartLog: (onDurable: () => void) => void): void;
  /** The leader or this member's role changed. */
  onSoftState(state: SoftState, previous: SoftState): void;
  /** Messages to that member were dropped. */
  onUnreachable?(id: NodeId): void;
  /** Called every `tickMs`. */
  onTick(nowMs: number): void;
  onFatal(error: Error): void;
}

/**
 * The most appends of full batches that may wait for the leader's own disk. The followers commit without the
 * leader's disk, so raft does not bound what waits for it.
 */
const MAX_OVERLAPPING_APPENDS = 2;

/** A `Ready` whose messages are held back until it and all earlier ones are durable. */
interface PendingReady {
  sequence: number;
  readonly messages: readonly Message[];
  durable: boolean;
  /** Its snapshot goes into the store first, so the WAL has not been asked yet. */
  awaitsStore: boolean;
}

/** A sync below this may block the main thread even if other clients are about. */
const SHORT_SYNC_MS = 1;
/** For so long after a read by another client, more are expected. */
const RECENT_READ_MS = 100;

export class Driver {
  readonly syncs: SyncMonitor;
  readonly #options: DriverOptions;
  readonly #batcher: ProposalBatcher;
  readonly #commitDelay: CommitDelay;
  readonly #commitGate: CommitGate;
  readonly #stragglers: Stragglers;
  readonly #changes: ConfigChanges;
  readonly #sender: MessageSender;
  readonly #ticker: Ticker;
  readonly #pending: PendingReady[] = [];
  readonly #recoveredCommit: number;
  /** When a read last coincided with an append, as those of a lone client never do. */
  #concurrentReadMs = Number.NEGATIVE_INFINITY;
  #lastForwarder = NONE;
  /** A hard state in which only the commit index changed. It is saved with the next append. */
  #unsavedHardState: HardState | null = null;
  #softState: SoftState = { leader: NONE, role: 'follower' };
  #term: number;
  #committedIndex: number;
  #appliedIndex: number;
  /** The last entry that raft has handed out for applying, or that a snapshot covers. */
  #handedIndex: number;
  #nextRound: Timer | null = null;
  #nextRoundMs = Number.POSITIVE_INFINITY;
  #lateHeartbeatsTotal = 0;
  #scheduled = false;
  #turning = false;
  #mayCampaign = true;
  /** Whether messages to the leader were dropped since the last tick. */
  #hasLostToLeader = false;
  /** Set while a snapshot is being installed. */
  #paused = false;
  #ended = false;

  constructor(options: DriverOptions) {
    const { node, proposals, env, storage, snapshots } = options;
    this.#options = options;
    this.syncs = new SyncMonitor(env);
    this.#batcher = new ProposalBatcher(env, proposals, () => this.#turn());
    this.#commitDelay = new CommitDelay(env, () => this.scheduleTurn());
    this.#stragglers = new Stragglers(node, options.wal, env, () => this.scheduleTurn());
    this.#changes = new ConfigChanges(node, proposals, env);
    this.#sender = new MessageSender(options.network, snapshots, env);
    this.#ticker = new Ticker(env, options.tickMs, (tick) => this.#onTick(tick));
    const status = node.status();
    this.#term = status.hardState.term;
    this.#recoveredCommit = storage.initialState().hardState.commit;
    this.#commitGate = new CommitGate(this.#recoveredCommit, (entries) => options.onCommitted(entries));
    this.#committedIndex = this.#recoveredCommit;
    this.#appliedIndex = status.applied;
    this.#handedIndex = status.applying;
    snapshots.onReady(() => {
      node.storageAvailable();
      this.scheduleTurn();
    });
  }

  get leader(): NodeId {
    return this.#softState.leader;
  }

  get role(): Role {
    return this.#softState.role;
  }

  get term(): number {
    return this.#term;
  }

  get committedIndex(): number {
    return this.#committedIndex;
  }

  /** Identifies the oldest write to the WAL that is not durable yet; null if there is none. */
  get awaitedSync(): number | null {
    const [oldest] = this.#pending;
    return oldest === undefined || oldest.awaitsStore ? null : oldest.sequence;
  }

  /** How often this member, as leader, sent heartbeats more than one interval late. */
  get lateHeartbeatsTotal(): number {
    return this.#lateHeartbeatsTotal;
  }

  /** The member that has last forwarded a proposal since the previous call, or NONE. */
  takeLastForwarder(): NodeId {
    const id = this.#lastForwarder;
    this.#lastForwarder = NONE;
    return id;
  }

  start(): void {
    const { network } = this.#options;
    network.onMessage((from, bytes) => this.#receive(from, bytes));
    network.onReport((report) => this.#report(report));
    this.#ticker.start();
    this.#turn();
  }

  /** Queues a proposal that is already registered in `Proposals`. */
  propose(sequence: number): void {
    this.#batcher.add(sequence);
    this.#commitDelay.arrived(1);
    if (!this.#holdsProposals()) this.#batcher.collect();
  }

  /**
   * A leader's proposals wait for its append and its commit delay, whose ends start the next turn. A
   * follower's must not: its appends are paced by the leader, and may overlap without end.
   */
  #holdsProposals(): boolean {
    const awaitsDisk = this.#appendsInFlight > 0 && !this.#stragglers.mayPassOwnDisk;
    return (awaitsDisk || this.#commitDelay.isHolding) && this.role === 'leader';
  }

  /** Queues a configuration change that is already registered in `Proposals`. */
  proposeConfChange(sequence: number, recheck: Recheck | null): void {
    this.#changes.add(sequence, recheck);
    this.scheduleTurn();
  }

  /** See `ConfigChanges.refused`. */
  confChangeRefused(data: Uint8Array, term: number, error: Error): void {
    this.#changes.refused(data, term, error);
    this.scheduleTurn();
  }

  get #appendsInFlight(): number {
    return this.#stragglers.unsyncedAppends;
  }

  /** A copy of raft's state, including the followers' progress. Too costly to call for every request. */
  status(): Status {
    return this.#options.node.status();
  }

  /** See `RawNode.readIndexFor`. */
  readIndexFor(peer: NodeId, term: number): number | null {
    return this.#ended ? null : this.#options.node.readIndexFor(peer, term);
  }

  /** Gives raft a peer's message and schedules a turn. */
  step(message: Message): void {
    if (this.#ended) return;
    this.#stepNode(message);
    this.scheduleTurn();
  }

  /** Gives raft a message and runs the turn before returning. @returns false if no turn can run now */
  stepNow(message: Message): boolean {
    if (this.#ended || this.#paused || this.#turning) return false;
    this.step(message);
    this.#turn();
    return true;
  }

  /** Reports that every entry up to `index` has been applied. */
  applied(index: number): void {
    this.#appliedIndex = index;
    this.#options.node.applied(index);
    this.#options.reads.applied(index);
    // A running turn checks for more work by itself, but it is past submitting proposals.
    const awaitsApply = this.#batcher.awaitsApply(this.#options.node) || this.#changes.hasWaiting;
    if (!this.#turning || awaitsApply) this.scheduleTurn();
  }

  /** Stretches raft's timeouts for a while longer, because the other members are expected to answer late. */
  slowTicksFor(durationMs: number): void {
    this.#ticker.slowFor(durationMs);
  }

  /** Puts a committed configuration change into force. Returns null if raft rejects it. */
  applyConfChange(entry: Entry): ConfState | null {
    try {
      return this.#options.node.applyConfChange(entry);
    } catch (error) {
      if (error instanceof ConfChangeError) return null;
      throw error;
    }
  }

  transferLeadership(to: NodeId): ReturnType<RawNode['transferLeadership']> {
    const result = this.#options.node.transferLeadership(to);
    this.scheduleTurn();
    return result;
  }

  /** See `RawNode.campaign`, which may read the log. */
  campaign(): void {
    if (this.#ended) return;
    try {
      this.#options.node.campaign();
    } catch (error) {
      this.#fail(error as Error);
    }
    this.scheduleTurn();
  }

  /** Sends nothing until another member leads, for at most `ticks`. To raft, that is a partition. */
  fallSilent(ticks: number): void {
    this.#sender.silenceFor(ticks);
  }

  /** Stops turns, ticks and messages. Appends in flight still become durable. */
  end(): void {
    this.#ended = true;
    this.#ticker.stop();
    this.#nextRound?.cancel();
    this.#commitDelay.cancel();
    this.#stragglers.close();
    this.#options.snapshots.close();
  }

  /** Runs a turn after the next poll of the sockets. */
  scheduleTurn(): void {
    if (this.#scheduled || this.#ended) return;
    this.#scheduled = true;
    this.#options.env.afterPoll(() => {
      this.#scheduled = false;
      this.#turn();
    });
  }

  #turn(): void {
    if (this.#ended || this.#turning) return;
    this.#turning = true;
    try {
      const { node, reads, storage, snapshots } = this.#options;
      if (reads.hasReady) reads.release();
      if (storage.resetBudget()) node.storageAvailable();
      if (!this.#batcher.isCollecting && !this.#holdsProposals()) this.#submitProposals();
      this.#changes.submit(this.#options.appliedTerm());
      this.#runRaft();
      // A round may just have ended, and the next turn be a heartbeat away.
      if (reads.hasWaiting && !this.#ended) this.#runRaft();
      this.#armNextRound();
      if (!this.#ended) this.#stragglers.afterTurn(this.#committedIndex);
      snapshots.reclaimUnsent();
      if (storage.exhausted || reads.hasReady) this.scheduleTurn();
    } catch (error) {
      this.#fail(error as Error);
    } finally {
      this.#turning = false;
    }
  }

  /** Starts a round of reads if one is due, and handles all that raft has ready. */
  #runRaft(): void {
    const { node, reads, env } = this.#options;
    const nowMs = env.monotonicMs();
    if (this.#appendsInFlight > 0 && reads.hasWaiting) this.#concurrentReadMs = nowMs;
    reads.startRound(nowMs, (context) => node.readIndex(context).accepted);
    do {
      while (!this.#ended && !this.#paused && node.hasReady()) this.#handleReady(node.ready());
    } while (this.#maybeCampaign());
  }

  #armNextRound(): void {
    const { reads, env } = this.#options;
    if (this.#ended || reads.nextRoundMs >= this.#nextRoundMs) return;
    this.#nextRound?.cancel();
    this.#nextRoundMs = reads.nextRoundMs;
    this.#nextRound = env.setTimer(Math.max(1, Math.ceil(reads.nextRoundMs - env.monotonicMs())), () => {
      this.#nextRoundMs = Number.POSITIVE_INFINITY;
      this.scheduleTurn();
    });
  }

  /** A sole voter campaigns right after the replay instead of waiting. Returns whether it just did. */
  #maybeCampaign(): boolean {
    if (this.#ended || !this.#mayCampaign || this.#appliedIndex < this.#recoveredCommit) return false;
    const { node } = this.#options;
    const { conf, id } = node.status();
    if (conf.voters.length === 0) return false;
    this.#mayCampaign = false;
    const alone = conf.voters.length === 1 && conf.voters[0] === id && conf.votersOutgoing.length === 0;
    if (alone) node.campaign();
    return alone;
  }

  #submitProposals(): void {
    const { node, network, clock } = this.#options;
    // The driver's own copies do not reflect a heartbeat of this turn yet.
    const { role, leader } = node;
    if (role === 'leader' && clock?.isSet === false) {
      this.#batcher.delay();
      return;
    }
    const timeMs = role === 'leader' ? (clock?.nowMs() ?? null) : null;
    // Raft sends nothing while a snapshot is installed, and would keep them beyond their deadlines.
    if (this.#paused) this.#batcher.delay();
    // A forwarded proposal is never resent to the same leader. The next tick, at the latest, tries again.
    else if (role === 'follower' && network.isLogDown(leader)) this.#batcher.delay();
    else this.#batcher.submitTo(node, this.#options.appliedTerm(), role === 'leader', timeMs);
    this.#batcher.forwarded.drain(node, (message) =>
      this.#stepNode(this.#withoutUnsafeChanges(timeMs === null ? message : atTime(message, timeMs))),
    );
  }

  #handleReady(ready: Ready): void {
    const { reads, failpoint } = this.#options;
    this.#checkReady(ready);
    if (ready.hardState !== null) {
      this.#term = ready.hardState.term;
      this.#committedIndex = Math.max(this.#committedIndex, ready.hardState.commit);
    }
    if (ready.softState !== null) this.#setSoftState(ready.softState);
    if (this.role === 'leader') this.#options.onLeaderAppend?.(ready.entries);
    this.#send(ready.messages, 'raftBeforeLeaderSend');
    this.#persist(ready);
    if (ready.committedEntries.length > 0) {
      // So that the other members append and apply meanwhile, instead of waiting for this one.
      this.#options.network.flush();
      this.#commitGate.pass(ready);
    }
    for (const context of ready.droppedReads) reads.dropped(context);
    for (const context of ready.unsettledReads) reads.unsettled(context);
    for (const { context, index } of ready.readStates) reads.confirmed(context, index);
    if (ready.readStates.length > 0) reads.applied(this.#appliedIndex);
    failpoint('raftBeforeAdvance');
  }

  /** Runs before anything of a `Ready` leaves this member, so that a bug stops it instead of spreading. */
  #checkReady({ hardState, snapshot, entries, mustSync, committedEntries }: Ready): void {
    const term = hardState?.term ?? this.#term;
    assert(term >= this.#term, 'the term never falls', term);
    const promises = term > this.#term || entries.length > 0 || snapshot !== null;
    assert(mustSync || !promises, 'a new term, entries and a snapshot are synced');
    if (snapshot !== null) this.#handedIndex = snapshot.meta.index;
    if (committedEntries.length === 0) return;
    const first = committedEntries[0]!.index;
    assert(first === this.#handedIndex + 1, 'entries are applied once, in order and without a gap', first);
    this.#handedIndex = committedEntries[committedEntries.length - 1]!.index;
    const commit = Math.max(this.#committedIndex, hardState?.commit ?? 0);
    assert(this.#handedIndex <= commit, 'only committed entries are applied', this.#handedIndex);
  }

  #setSoftState(state: SoftState): void {
    const previous = this.#softState;
    this.#softState = state;
    if (state.leader !== NONE) this.#sender.silenceFor(0);
    if (state.leader !== previous.leader && previous.leader !== NONE) this.#options.reads.leaderChanged();
    this.#options.onSoftState(state, previous);
  }

  #persist(ready: Ready): void {
    const { sequence, messagesAfterPersist, snapshot } = ready;
    const mustSync = ready.mustSync || ready.committedEntries.some(isConfChange);
    const pending = {
      sequence,
      messages: messagesAfterPersist,
      durable: !mustSync,
      awaitsStore: snapshot !== null,
    };
    const last = this.#pending.at(-1);
    // Heartbeats must not pile up behind a sync that hangs.
    if (!mustSync && last?.durable && messagesAfterPersist.length === 0) last.sequence = sequence;
    else this.#pending.push(pending);
    if (ready.hardState !== null) this.#unsavedHardState = ready.hardState;
    if (!mustSync) this.#releaseDurable();
    else if (snapshot === null) this.#append(ready, pending, null);
    else {
      this.#paused = true;
      this.#options.proposals.loseTrack();
      this.#commitGate.clear();
      this.#options.onSnapshot(snapshot, (onDurable) =>
        this.#append(ready, pending, () => {
          this.#paused = false;
          this.#committedIndex = Math.max(this.#committedIndex, snapshot.meta.index);
          onDurable();
        }),
      );
    }
  }

  #append({ entries, messages, snapshot }: Ready, pending: PendingReady, then: (() => void) | null): void {
    const { wal, failpoint, env, proposals, reads } = this.#options;
    // If nothing else waits for this thread (no outgoing message, other proposal or read), the WAL may
    // sync on it directly and save the hand-off to the thread pool.
    const isAlone =
      snapshot === null && messages.length === 0 && proposals.size <= entries.length && reads.size === 0;
    const mayBlock = isAlone && this.#isBlockingHarmless(entries);
    assert(pending.awaitsStore === (snapshot !== null), 'the WAL restarts once after each snapshot');
    failpoint('raftBeforeSave');
    pending.awaitsStore = false;
    const hardState = this.#unsavedHardState;
    this.#unsavedHardState = null;
    const batch = { entries, hardState, mustSync: true, snapshotMarker: snapshot?.meta ?? null, mayBlock };
    const startedMs = env.monotonicMs();
    if (reads.size > 0) this.#concurrentReadMs = startedMs;
    this.#stragglers.appendStarted(entries, startedMs);
    wal.append(batch, (error) => {
      this.syncs.observe(startedMs, env.monotonicMs());
      const wasPassed = this.#stragglers.appendEnded(entries);
      if (this.role === 'leader' && !this.#ended && !wasPassed)
        this.#commitDelay.begin(entries, this.#batcher.count, this.syncs.fastestMs);
      if (error !== null) this.#fail(error);
      else this.#onDurable(pending, then);
    });
  }

  /** Requests that arrive during a blocking sync wait for it, so a long one is only for a lone client. */
  #isBlockingHarmless(entries: readonly Entry[]): boolean {
    const nowMs = this.#options.env.monotonicMs();
    // A follower can serve during the next stall, since the others commit without it.
    if (this.role !== 'leader' && this.syncs.hasStalledRecently(nowMs)) return false;
    if (this.syncs.fastestMs < SHORT_SYNC_MS) return true;
    return entries.length === 1 && nowMs - this.#concurrentReadMs > RECENT_READ_MS;
  }

  #onDurable(pending: PendingReady, then: (() => void) | null): void {
    if (this.#ended) return;
    try {
      this.#options.failpoint('raftAfterSave');
      assert(!pending.durable, 'the WAL reports each append once', pending.sequence);
      pending.durable = true;
      this.#releaseDurable();
      then?.();
    } catch (error) {
      this.#fail(error as Error);
    }
    this.#turn();
  }

  /** Sends the held-back messages of the durable prefix of `#pending`, and reports that prefix to raft. */
  #releaseDurable(): void {
    let last = 0;
    while (this.#pending[0]?.durable) {
      const { sequence, messages } = this.#pending.shift()!;
      this.#send(messages, 'raftBeforeFollowerSend');
      last = sequence;
    }
    if (last === 0) return;
    this.#options.node.persisted(last);
    this.#commitGate.persisted(last);
  }

  #send(messages: readonly Message[], failpointName: string): void {
    if (messages.length === 0) return;
    this.#options.failpoint(failpointName);
    for (const message of messages) this.#sender.send(message);
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    if (this.#ended || this.#options.standBack?.admits(bytes.length) === false) return;
    const { formation } = this.#options;
    if (formation?.isForming) {
      formation.heardFrom(from);
      return;
    }
    try {
      const message = decodeMessage(bytes, { copy: false });
      if (message.from !== from) throw new ProtocolError('message names another sender');
      // Snapshots arrive only through `Network.onSnapshot`, together with their content.
      if (message.type === MessageType.snapshot) throw new ProtocolError('a snapshot without its content');
      if (message.type === MessageType.propose) {
        this.#options.checkForwarded?.(message.entries);
        this.#queueForwarded(message);
        return;
      }
      this.#options.node.step(message);
    } catch (error) {
      this.#onStepError(from, error as Error);
    }
    this.scheduleTurn();
  }

  #queueForwarded(message: Message): void {
    this.#lastForwarder = message.from;
    this.#batcher.forwarded.add(message);
    this.#commitDelay.arrived(message.entries.length);
    if (this.#batcher.isForwardedFull && this.#appendsInFlight < MAX_OVERLAPPING_APPENDS) {
      // A full batch gains nothing from waiting for the append. Appends may then overlap without end, so
      // the local proposals go with it.
      this.#submitProposals();
      this.scheduleTurn();
    } else if (!this.#holdsProposals()) this.#batcher.collect();
  }

  #withoutUnsafeChanges(message: Message): Message {
    const { admitsChange, node } = this.#options;
    if (admitsChange === undefined || !message.entries.some(isConfChange)) return message;
    // Raft ignores it. A refusal would be wrong if its first copy was accepted.
    if (!node.isNewProposal(message)) return message;
    return {
      ...message,
      entries: message.entries.filter((entry) => !isConfChange(entry) || admitsChange(entry, message.from)),
    };
  }

  #stepNode(message: Message): void {
    try {
      this.#options.node.step(message);
    } catch (error) {
      this.#onStepError(message.from, error as Error);
    }
  }

  /** An invalid message is logged and dropped. Any other error is a bug here, and fatal. */
  #onStepError(from: NodeId, error: Error): void {
    if (!isPeersFault(error)) {
      this.#fail(error);
      return;
    }
    const { log } = this.#options.env;
    log.log('warn', 'dropped a message that no correct peer sends', { from: from.toString(16), error });
  }

  #report({ to, what }: PeerReport): void {
    if (this.#ended) return;
    const { node, snapshots } = this.#options;
    if (what === 'unreachable') {
      node.reportUnreachable(to);
      this.#options.onUnreachable?.(to);
      if (to === this.leader) this.#hasLostToLeader = true;
    } else {
      const outcome = what === 'snapshot-ok' ? 'delivered' : 'failed';
      snapshots.reported(to, outcome);
      node.reportSnapshot(to, outcome);
    }
    this.scheduleTurn();
  }

  #onTick({ nowMs, isSkipped, isLate }: Tick): void {
    try {
      if (!isSkipped && !this.#options.formation?.isForming) this.#options.node.tick();
      this.#sender.tick();
      if (isLate && this.role === 'leader') this.#lateHeartbeatsTotal++;
      // Not at once, or a link that is down would swallow one window after another.
      if (this.#hasLostToLeader) this.#options.proposals.forgetInFlight();
      this.#hasLostToLeader = false;
      this.#options.onTick(nowMs);
    } catch (error) {
      this.#fail(error as Error);
    }
    this.#turn();
  }

  #fail(error: Error): void {
    if (this.#ended) return;
    this.end();
    this.#options.onFatal(error);
  }
}

function isConfChange({ type }: Entry): boolean {
  return type === EntryType.confChange;
}

function atTime(proposal: Message, timeMs: number): Message {
  const entries = proposal.entries.map((entry) => {
    const data = isConfChange(entry) ? entry.data : withLeadersTime(entry.data, timeMs);
    return data === entry.data ? entry : { ...entry, data };
  });
  return { ...proposal, entries };
}

function isPeersFault(error: unknown): boolean {
  const code = (error as { code?: unknown }).code;
  return code === 'PROTOCOL' || code === 'CODEC';
}
