/**
 * Joins raft, the storage, the network and the applier into a node. Raft's `ReadyLoop` decides what waits for
 * the disk. It handles everything that happens in one turn of the event loop in one *round*.
 *
 * Nothing is applied before it is in this node's own log, so a machine on disk is never ahead of the log.
 */
import {
  type Message,
  MessageType,
  NONE,
  type NodeId,
  type RawNode,
  type Ready,
  ReadyLoop,
  type Snapshot,
} from '@quorate/raft';
import { Applier, type ApplierHost } from './applier.ts';
import { Backlog } from './backlog.ts';
import { Clock, ELECTION_TICKS, RETRY_TICKS } from './clock.ts';
import { Digests } from './digests.ts';
import { ApplyError, messageOf, RaftNodeError } from './errors.ts';
import { FoundingGuard } from './founding.ts';
import { Goals } from './goals.ts';
import { type DutiesHost, LeaderDuties } from './leader-duties.ts';
import type { Member, Membership } from './membership.ts';
import type { Settings } from './options.ts';
import { Outbox } from './outbox.ts';
import { Peers, type PeersHost } from './peers.ts';
import { Proposals } from './proposals.ts';
import { Reads } from './reads.ts';
import { createRaft, initialSystemState } from './recovery.ts';
import { type Report, Reports } from './reports.ts';
import { Snapshots, type SnapshotsHost } from './snapshots.ts';
import type { Recovered } from './storage.ts';

export interface RaftNodeEvents {
  /** The leader has changed. It is null while this node knows of none. */
  leader: [leader: NodeId | null];
  membership: [members: readonly Member[]];
  /** Something is wrong, such as an unreachable node or a failed snapshot. This node goes on. */
  warning: [description: string];
  /**
   * The machine or the storage has failed, and the node has stopped. Without a listener, the process ends.
   */
  error: [error: RaftNodeError];
  /** The node has stopped for any reason, and has released its folder and its port. */
  stop: [reason: RaftNodeError];
}

export class Driver implements ApplierHost, DutiesHost, PeersHost, SnapshotsHost {
  readonly settings: Settings;
  readonly raft: RawNode;
  readonly loop: ReadyLoop;
  readonly clock: Clock;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly goals: Goals;
  readonly snapshots: Snapshots;
  readonly applier: Applier;
  readonly backlog: Backlog;
  readonly peers: Peers;
  readonly reports: Reports;
  readonly digests: Digests;
  /** The index that was known to be committed at the start. */
  readonly replayIndex: number;
  /** Its reason is the `RaftNodeError` with which the node has stopped. */
  readonly signal: AbortSignal;
  /** Set once the node has started. */
  emit: <Name extends keyof RaftNodeEvents>(name: Name, ...details: RaftNodeEvents[Name]) => void = () => {};
  readonly #abort = new AbortController();
  readonly #guard: FoundingGuard;
  readonly #outbox = new Outbox((message: Message) => this.peers.send(message));
  readonly #work = new Set<Promise<unknown>>();
  readonly #snapshotTransfers = new Map<NodeId, Promise<void>>();
  readonly #closed = Promise.withResolvers<void>();
  readonly #replayed = Promise.withResolvers<void>();
  /** The commit index in each tick of the last election timeout, oldest first. */
  readonly #commitIndexes: number[];
  #leader = NONE;
  #leaderTerm = 0;
  #duties: LeaderDuties | null = null;
  #reportedMembership: Membership;
  #stopTicking: () => void = () => {};

  constructor(settings: Settings, recovered: Recovered, storedIndex: number) {
    const { id, storage, env } = settings;
    this.settings = settings;
    this.signal = this.#abort.signal;
    this.clock = new Clock(settings.timeoutTicks, () => this.explain());
    this.#guard = new FoundingGuard(id, settings.founders);
    this.proposals = new Proposals(id, recovered.incarnation, this.clock);
    this.reads = new Reads(this.clock);
    this.goals = new Goals(this.clock);
    this.snapshots = new Snapshots(this, recovered);
    this.backlog = new Backlog(settings.maxBacklogBytes);
    this.reports = new Reports(this.clock);
    this.digests = new Digests(settings, this.reports, (description: string) => this.warn(description));
    this.raft = createRaft(settings, recovered, () => this.snapshots.newest);
    this.peers = new Peers(settings, this);
    this.applier = new Applier(this, initialSystemState(settings, recovered), storedIndex);
    this.loop = new ReadyLoop(this.raft, {
      defer: (round: () => void) => env.defer(round),
      send: (message: Message) => this.#outbox.add(message),
      sendSnapshot: (message: Message) => this.#sendSnapshot(message),
      save: (step, done) => storage.save(step, done),
      apply: (entries) => this.applier.add(entries),
      install: (snapshot: Snapshot) => {
        this.applier.install(snapshot);
        this.applier.wake();
      },
      onReady: (ready: Ready) => this.#onReady(ready),
      beforeRound: () => this.#beforeRound(),
      afterRound: () => this.#afterRound(),
      onFailure: (error: unknown) => this.#fail(error),
    });
    this.replayIndex = this.loop.commitIndex;
    this.#commitIndexes = Array<number>(ELECTION_TICKS).fill(this.replayIndex);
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
    if (!this.signal.aborted) this.#stopTicking = env.repeat(tickMs, () => this.loop.run(() => this.#tick()));
    this.loop.run(() => this.applier.wake());
    this.onApplied();
    await Promise.race([this.#replayed.promise, this.#closed.promise]);
    if (this.signal.aborted) {
      const reason = this.signal.reason as RaftNodeError;
      throw reason instanceof ApplyError ? reason : (reason.cause ?? reason);
    }
    if (this.membership().conf.voters.length === 1) this.loop.run(() => this.raft.campaign());
  }

  stop(reason = new RaftNodeError('STOPPED', 'the node was stopped')): Promise<void> {
    if (this.signal.aborted) return this.#closed.promise;
    this.#abort.abort(reason);
    this.loop.stop();
    this.#stopTicking();
    for (const requests of [this.proposals, this.reads, this.goals]) requests.rejectAll(reason);
    const closed = this.#close().finally(() => {
      if ('cause' in reason || reason.code === 'DIVERGED') this.emit('error', reason);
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
    return this.applier.system.membership;
  }

  /** The members except this node. */
  others(): Member[] {
    return this.membership().members.filter(({ id }) => id !== this.settings.id);
  }

  /** The commit index of an election timeout ago. A node that has it counts as up to date. */
  get earlierCommitIndex(): number {
    return this.#commitIndexes[0]!;
  }

  get problems(): string[] {
    const own = [this.snapshots.problem, this.digests.failure, this.digests.mismatch];
    return [...this.peers.problems, ...own.flatMap(({ description }) => description ?? [])];
  }

  /** Says what may be keeping requests from completing. */
  explain(): string {
    const { id } = this.settings;
    const { leader, lastIndex } = this.raft.status();
    let state = leader === NONE ? 'no leader is known' : `node ${leader} leads`;
    if (this.membership().get(id) === undefined) state = `node ${id} has not been added to the cluster`;
    else if (lastIndex === 0) state = 'a cluster forms only when all of its `peers` run with empty folders';
    const { bytes } = this.backlog;
    const backlog = bytes > 0 ? [`${bytes} bytes of the log wait for this node's machine`] : [];
    return [state, ...backlog, ...this.problems].join('; ');
  }

  track(work: Promise<unknown>): void {
    const tracked = work
      .catch((error: unknown) => this.#fail(error))
      .finally(() => this.#work.delete(tracked));
    this.#work.add(tracked);
  }

  warn(description: string): void {
    this.emit('warning', description);
  }

  onApplied(): void {
    if (this.applier.applied.index >= this.replayIndex) this.#replayed.resolve();
    const membership = this.membership();
    if (membership !== this.#reportedMembership) {
      this.#reportedMembership = membership;
      this.peers.onMembershipChange();
      this.emit('membership', membership.members);
    }
    this.loop.schedule();
  }

  onMessage(message: Message): void {
    // Heartbeats still arrive, and the leader repeats what it has sent in vain.
    const bringsEntries = message.type === MessageType.append || message.type === MessageType.propose;
    if (bringsEntries && this.backlog.isFull) return;
    if (this.#guard.admits(message, this.raft)) this.loop.step(message);
  }

  async onSnapshot(message: Message, content: AsyncIterable<Uint8Array>): Promise<void> {
    this.signal.throwIfAborted();
    const written = this.settings.storage.writeSnapshot(message.snapshot!, content);
    // A failed transfer is the leader's to repeat.
    this.track(written.catch(() => {}));
    await written;
    // The storage must have seen every change to the log before it compares the snapshot with it.
    this.loop.flush();
    this.onMessage(message);
  }

  onReport(id: NodeId, report: Report): void {
    this.reports.add(id, report);
  }

  onUnreachable(id: NodeId): void {
    this.reports.onUnreachable(id);
    this.raft.reportUnreachable(id);
  }

  onRemoved(): void {
    void this.stop(new RaftNodeError('REMOVED', `node ${this.settings.id} was removed from its cluster`));
  }

  #fail(cause: unknown): void {
    const hasDiverged = cause instanceof RaftNodeError && cause.code === 'DIVERGED';
    if (hasDiverged) {
      const marked = Promise.try(() => this.settings.storage.markDiverged());
      this.track(
        marked.catch((error: unknown) => {
          cause.message += `. Do not start it again, since its storage could not record this: ${messageOf(error)}`;
        }),
      );
    }
    const isOurs = hasDiverged || cause instanceof ApplyError;
    const message = `the node has failed: ${messageOf(cause)}`;
    void this.stop(isOurs ? cause : new RaftNodeError('STOPPED', message, { cause }));
  }

  #tick(): void {
    this.clock.now += 1;
    this.raft.tick();
    this.proposals.tick();
    this.reads.tick();
    this.#commitIndexes.shift();
    this.#commitIndexes.push(this.loop.commitIndex);
    this.#followLeader();
    this.#duties?.tick();
    if (this.raft.leader === NONE && this.clock.now % RETRY_TICKS === 0) this.peers.probe();
    this.peers.sendReport({
      version: this.settings.version,
      commitIndex: this.loop.commitIndex,
      appliedIndex: this.applier.applied.index,
      takesEntries: this.raft.leader !== NONE && !this.backlog.isFull,
      needsCheck: this.digests.needsCheck,
      digests: this.digests.own,
    });
    this.digests.compare(this.membership());
    if (this.snapshots.isDue) this.applier.wake();
  }

  #followLeader(): void {
    const { leader, term, role } = this.raft;
    if (leader === this.#leader && term === this.#leaderTerm) return;
    if (leader !== this.#leader) this.emit('leader', leader === NONE ? null : leader);
    this.#leader = leader;
    this.#leaderTerm = term;
    this.#duties = role === 'leader' ? new LeaderDuties(this) : null;
    this.proposals.rewind();
    this.reads.rewind();
  }

  #beforeRound(): void {
    const { raft } = this;
    this.#followLeader();
    if (raft.role !== 'leader' || !this.backlog.isFull) this.proposals.send(raft);
    this.reads.send(raft);
    this.goals.pursue();
  }

  #onReady({ entries, snapshot, readStates }: Ready): void {
    this.proposals.onLogged(entries);
    this.backlog.onLogged(entries);
    if (snapshot !== null) this.snapshots.onWritten(snapshot);
    for (const state of readStates) this.reads.confirm(state);
    if (readStates.length > 0) this.applier.wake();
  }

  #afterRound(): void {
    const wasFull = this.backlog.isFull;
    this.backlog.update(this.applier.applied.index, this.loop.commitIndex);
    if (this.#outbox.endRound() || wasFull !== this.backlog.isFull) this.loop.schedule();
  }

  /**
   * Raft starts over if the follower is silent for a while. The outcome of the first transfer answers both.
   */
  #sendSnapshot(message: Message): Promise<void> {
    return this.#snapshotTransfers.getOrInsertComputed(message.to, () => {
      const sent = Promise.withResolvers<void>();
      const lent = this.settings.storage.readSnapshot(message.snapshot!.meta.index, async (content) => {
        const isDelivered = !this.signal.aborted && (await this.peers.sendSnapshot(message, content));
        if (isDelivered) sent.resolve();
        else sent.reject();
      });
      this.track(lent);
      return sent.promise.finally(() => this.#snapshotTransfers.delete(message.to));
    });
  }
}
