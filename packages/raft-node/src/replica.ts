/**
 * Runs raft with the storage, the network and the applier. Everything that happens in one turn of the event
 * loop is handled in one *round*, with one write and one append for each follower. The rules for a round are
 * those of raft's `ready.ts`.
 *
 * Nothing is applied before it is in this node's own log, so a machine on disk is never ahead of the log.
 */
import {
  EntryType,
  type HardState,
  type Message,
  MessageType,
  NONE,
  type NodeId,
  ProtocolError,
  type RawNode,
  type Ready,
} from '@quorate/raft';
import { Applier, type ApplierHost } from './applier.ts';
import { Clock, RETRY_TICKS } from './clock.ts';
import { RaftNodeError } from './errors.ts';
import { FoundingGuard } from './founding.ts';
import { Goals } from './goals.ts';
import { type Member, type Membership, toConfChange } from './membership.ts';
import type { Settings } from './options.ts';
import { Outbox } from './outbox.ts';
import { Peers, type PeersHost } from './peers.ts';
import { Proposals } from './proposals.ts';
import { Reads } from './reads.ts';
import { createRaft, initialHardState, initialLedger } from './recovery.ts';
import { Snapshots } from './snapshots.ts';
import type { Recovered } from './storage.ts';

export interface RaftNodeEvents {
  /** The leader has changed. It is null while this node knows of none. */
  leader: [leader: NodeId | null];
  membership: [members: readonly Member[]];
  /** Another node is unreachable or was refused. This one goes on. */
  warning: [description: string];
  /**
   * The machine or the storage has failed, and the node has stopped. Without a listener, the process ends.
   */
  error: [error: RaftNodeError];
  /** The node has stopped for any reason, and has released its folder and its port. */
  stop: [reason: RaftNodeError];
}

export class Replica implements ApplierHost, PeersHost {
  readonly settings: Settings;
  readonly raft: RawNode;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly goals: Goals;
  readonly snapshots: Snapshots;
  readonly applier: Applier;
  readonly peers: Peers;
  /** Its reason is the `RaftNodeError` with which the node has stopped. */
  readonly signal: AbortSignal;
  /** Set once the node has started. */
  emit: <Name extends keyof RaftNodeEvents>(name: Name, ...details: RaftNodeEvents[Name]) => void = () => {};
  readonly #abort = new AbortController();
  readonly #clock: Clock;
  readonly #guard: FoundingGuard;
  readonly #outbox = new Outbox((message: Message) => this.#send(message));
  readonly #work = new Set<Promise<unknown>>();
  readonly #snapshotTargets = new Set<NodeId>();
  readonly #closed = Promise.withResolvers<void>();
  readonly #replayed = Promise.withResolvers<void>();
  /** The index that was known to be committed at the start. */
  readonly #replayIndex: number;
  #hardState: HardState;
  #leader = NONE;
  #leaderTerm = 0;
  #reportedMembership: Membership;
  /** How many `Ready`s hold their committed entries back until they are saved. */
  #heldCount = 0;
  /** A learner has caught up once it has this entry, which was applied here a tick ago. */
  #catchUpIndex = Number.POSITIVE_INFINITY;
  #isRoundDue = false;
  #stopTicking: () => void = () => {};

  constructor(settings: Settings, recovered: Recovered, storedIndex: number) {
    const { id, storage, machine } = settings;
    this.settings = settings;
    this.signal = this.#abort.signal;
    this.#clock = new Clock(settings.timeoutTicks, () => this.#explain());
    this.#guard = new FoundingGuard(id, settings.founders);
    this.#hardState = initialHardState(recovered);
    this.#replayIndex = Math.max(this.#hardState.commit, recovered.snapshot?.meta.index ?? 0);
    this.proposals = new Proposals(id, recovered.incarnation, this.#clock);
    this.reads = new Reads(this.#clock);
    this.goals = new Goals(this.#clock);
    this.snapshots = new Snapshots(storage, machine, recovered.snapshot, this.signal);
    this.raft = createRaft(settings, recovered, () => this.snapshots.newest);
    this.peers = new Peers(id, settings.cluster, settings.transport, this);
    this.applier = new Applier(this, initialLedger(settings, recovered), storedIndex);
    this.#reportedMembership = this.membership();
    if (recovered.snapshot !== null) this.applier.install(recovered.snapshot);
  }

  /** Resolves once the machine has what was known to be committed. If it rejects, the node has stopped. */
  async start(): Promise<void> {
    const { transport, env, tickMs } = this.settings;
    try {
      await transport.listen(this.peers);
    } catch (error) {
      await this.stop();
      throw error;
    }
    if (!this.signal.aborted) this.#stopTicking = env.repeat(tickMs, () => this.#run(() => this.#tick()));
    this.#run(() => this.applier.wake());
    this.onApplied();
    await Promise.race([this.#replayed.promise, this.#closed.promise]);
    if (this.signal.aborted) throw (this.signal.reason as RaftNodeError).cause ?? this.signal.reason;
    if (this.membership().conf.voters.length === 1) this.#run(() => this.raft.campaign());
  }

  stop(reason = new RaftNodeError('STOPPED', 'the node was stopped')): Promise<void> {
    if (this.signal.aborted) return this.#closed.promise;
    this.#abort.abort(reason);
    this.#stopTicking();
    for (const requests of [this.proposals, this.reads, this.goals]) requests.rejectAll(reason);
    const closed = this.#close().finally(() => {
      if ('cause' in reason) this.emit('error', reason);
      this.emit('stop', reason);
    });
    this.#closed.resolve(closed);
    return this.#closed.promise;
  }

  async #close(): Promise<void> {
    try {
      await this.settings.transport.close();
    } finally {
      while (this.#work.size > 0) await Promise.all(this.#work);
      await this.settings.storage.close();
    }
  }

  membership(): Membership {
    return this.applier.ledger.membership;
  }

  track(work: Promise<unknown>): void {
    const tracked = work
      .catch((error: unknown) => this.#fail(error))
      .finally(() => this.#work.delete(tracked));
    this.#work.add(tracked);
  }

  scheduleRound(): void {
    if (this.#isRoundDue) return;
    this.#isRoundDue = true;
    this.settings.env.defer(() => {
      this.#isRoundDue = false;
      this.#guarded(() => this.#round());
    });
  }

  onApplied(): void {
    if (this.applier.applied.index >= this.#replayIndex) this.#replayed.resolve();
    const membership = this.membership();
    if (membership !== this.#reportedMembership) {
      this.#reportedMembership = membership;
      this.peers.onMembershipChange();
      this.emit('membership', membership.members);
    }
    this.scheduleRound();
  }

  onMessage(message: Message): void {
    this.#run(() => {
      try {
        if (this.#guard.admits(message, this.raft)) this.raft.step(message);
      } catch (error) {
        if (!(error instanceof ProtocolError)) throw error;
      }
    });
  }

  async onSnapshot(message: Message, content: AsyncIterable<Uint8Array>): Promise<void> {
    this.signal.throwIfAborted();
    const written = this.settings.storage.writeSnapshot(message.snapshot!, content);
    // A failed transfer is the leader's to repeat.
    this.track(written.catch(() => {}));
    await written;
    // The storage must have seen every change to the log before it compares the snapshot with it.
    this.#guarded(() => this.#round());
    this.onMessage(message);
  }

  onUnreachable(id: NodeId): void {
    this.#guarded(() => this.raft.reportUnreachable(id));
  }

  onRemoved(): void {
    void this.stop(new RaftNodeError('REMOVED', `node ${this.settings.id} was removed from its cluster`));
  }

  onProblem(description: string): void {
    this.emit('warning', description);
  }

  #run(action: () => void): void {
    this.#guarded(action);
    this.scheduleRound();
  }

  #guarded(action: () => void): void {
    if (this.signal.aborted) return;
    try {
      action();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(cause: unknown): void {
    const reason = cause instanceof Error ? cause.message : String(cause);
    void this.stop(new RaftNodeError('STOPPED', `the node has failed: ${reason}`, { cause }));
  }

  #tick(): void {
    this.#clock.now += 1;
    this.raft.tick();
    this.proposals.tick();
    this.reads.tick();
    if (this.raft.role === 'leader') this.#promoteLearner();
    else if (this.raft.leader === NONE && this.#clock.now % RETRY_TICKS === 0) this.peers.probe();
    this.#catchUpIndex = this.applier.applied.index;
  }

  #promoteLearner(): void {
    const learners = this.membership().members.filter(({ role }) => role === 'learner');
    if (learners.length === 0) return;
    for (const { id, state, match, recentlyActive } of this.raft.status().progress) {
      const learner = learners.find((each) => each.id === id);
      if (learner === undefined || state !== 'replicate' || !recentlyActive) continue;
      if (match >= this.#catchUpIndex) this.raft.proposeConfChange(toConfChange({ kind: 'add-voter', id }));
    }
  }

  #round(): void {
    const { raft } = this;
    if (raft.leader !== this.#leader || raft.term !== this.#leaderTerm) this.#onLeaderChange();
    this.proposals.send(raft);
    this.reads.send(raft);
    this.goals.pursue();
    while (!this.signal.aborted && raft.hasReady()) this.#perform(raft.ready());
    if (this.#outbox.endRound()) this.scheduleRound();
  }

  #onLeaderChange(): void {
    const { leader, term } = this.raft;
    if (leader !== this.#leader) this.emit('leader', leader === NONE ? null : leader);
    this.#leader = leader;
    this.#leaderTerm = term;
    this.proposals.rewind();
    this.reads.rewind();
  }

  #perform(ready: Ready): void {
    const { snapshot, committedEntries, readStates } = ready;
    for (const message of ready.messages) this.#outbox.add(message);
    this.proposals.onLogged(ready.entries);
    this.#hardState = ready.hardState ?? this.#hardState;
    if (snapshot !== null) this.snapshots.newest = snapshot;
    // A removal sends its node away for good, so a change is applied only once its commit is on disk.
    const changesMembers = committedEntries.some(({ type }) => type === EntryType.confChange);
    const isHeld = changesMembers || (this.#heldCount > 0 && committedEntries.length > 0);
    if (isHeld) this.#heldCount += 1;
    const step = changesMembers ? { ...ready, hardState: this.#hardState, mustSync: true } : ready;
    this.settings.storage.save(step, (error: Error | null) => {
      if (error !== null) this.#fail(error);
      else this.#guarded(() => this.#onSaved(ready, isHeld));
    });
    for (const state of readStates) this.reads.confirm(state);
    if (!isHeld && committedEntries.length > 0) this.applier.add(committedEntries);
    else if (readStates.length > 0) this.applier.wake();
  }

  #onSaved(ready: Ready, isHeld: boolean): void {
    for (const message of ready.messagesAfterPersist) this.#send(message);
    this.raft.persisted(ready.sequence);
    if (ready.snapshot !== null) {
      this.applier.install(ready.snapshot);
      this.applier.wake();
    }
    if (isHeld) {
      this.#heldCount -= 1;
      this.applier.add(ready.committedEntries);
    }
    if (this.raft.hasReady()) this.scheduleRound();
  }

  #send(message: Message): void {
    if (message.type !== MessageType.snapshot) this.peers.send(message);
    // Raft starts over if the follower is silent for a while. The outcome of the first transfer answers both.
    else if (!this.#snapshotTargets.has(message.to)) this.track(this.#sendSnapshot(message));
  }

  #sendSnapshot(message: Message): Promise<void> {
    this.#snapshotTargets.add(message.to);
    return this.settings.storage.readSnapshot(message.snapshot!.meta.index, async (content) => {
      const isDelivered = !this.signal.aborted && (await this.peers.sendSnapshot(message, content));
      this.#snapshotTargets.delete(message.to);
      this.#run(() => this.raft.reportSnapshot(message.to, isDelivered ? 'delivered' : 'failed'));
    });
  }

  #explain(): string {
    const { id } = this.settings;
    const { leader, lastIndex } = this.raft.status();
    let state = leader === NONE ? 'no leader is known' : `node ${leader} leads`;
    if (this.membership().get(id) === undefined) state = `node ${id} has not been added to the cluster`;
    else if (lastIndex === 0) state = 'a cluster forms only when all of its `peers` run with empty folders';
    return [state, ...this.peers.problems].join('; ');
  }
}
