/**
 * One member of the cluster. Services call `propose` to write and `confirmRead` before a linearizable read.
 *
 *     propose ─▶ proposals ─▶ driver ─▶ raft, WAL ─▶ apply loop ─▶ applier ─▶ store
 *                    ▲                                   │
 *                    └───────────── requests ◀───────────┘
 *
 * This class connects those parts. `applied-state.ts` has the state, and `requests.ts` the waiting requests.
 * Others see it through the interfaces of `views.ts` and `../consensus/host.ts`, which document its members.
 * `start-member.ts` opens the data folder and constructs it. Read next: `../consensus/driver.ts`.
 */

import {
  type ConfState,
  EMPTY_CONF,
  type Entry,
  NONE,
  type RawNode,
  type SnapshotMeta,
  type SoftState,
} from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import type { Applied } from '../apply/applier.ts';
import { ApplyLoop } from '../apply/apply-loop.ts';
import type { Operation } from '../apply/operations.ts';
import { ClusterAdmin } from '../cluster/admin.ts';
import { Formation } from '../cluster/formation.ts';
import { concernsPeers, Peers } from '../cluster/peers.ts';
import { Publisher } from '../cluster/publisher.ts';
import { type Accounts, openAccounts } from '../config/accounts.ts';
import { limitsOf, type MemberConfig, type MemberLimits } from '../config/member-config.ts';
import { ClusterClock } from '../consensus/cluster-clock.ts';
import { Driver } from '../consensus/driver.ts';
import { checkForwarded } from '../consensus/entry-check.ts';
import type { ActingHost } from '../consensus/host.ts';
import { LeaderWatch } from '../consensus/leader-watch.ts';
import { LogRetention } from '../consensus/log-retention.ts';
import { PendingRevocations } from '../consensus/pending-revocations.ts';
import { Proposals } from '../consensus/proposals.ts';
import { Reads } from '../consensus/reads.ts';
import { timeoutError } from '../consensus/timeout-reason.ts';
import { WalStorage } from '../consensus/wal-storage.ts';
import type { Env, LogLevel } from '../env.ts';
import { DomainError, type Done } from '../errors.ts';
import type { IdentityGuard } from '../identity/guard.ts';
import { StateMonitor } from '../integrity/state-monitor.ts';
import { Throttle } from '../limits/throttle.ts';
import type { DecodedChange } from '../membership/change.ts';
import { formatId } from '../membership/ids.ts';
import { SnapshotInstaller } from '../snapshots/installer.ts';
import { OutgoingSnapshots } from '../snapshots/outgoing.ts';
import type { Histogram } from '../telemetry/histogram.ts';
import { STEP_HINTS, type Timeline } from '../telemetry/timeline.ts';
import type { Network, Presence } from '../transport/network.ts';
import type { ActivityMetrics } from './activity-metrics.ts';
import { AppliedState } from './applied-state.ts';
import { withClusterQuota } from './cluster-quota.ts';
import { MemberLifecycle } from './lifecycle.ts';
import { raftConfigOf } from './raft-config.ts';
import { Requests } from './requests.ts';
import type { MemberResources } from './resources.ts';
import { StandBack } from './stand-back.ts';
import { Upkeep } from './upkeep.ts';
import type { CachedMember, LoggedMember, MeasuredMember, MemberCounts } from './views.ts';
import type { World } from './world.ts';
import { WriteAdmission } from './write-admission.ts';

const DEFAULT_SLOW_APPLY_MS = 100;

export class Member extends AppliedState implements ActingHost, MeasuredMember, CachedMember, LoggedMember {
  readonly config: MemberConfig;
  readonly limits: MemberLimits;
  readonly memory: Accounts;
  readonly clusterId: bigint;
  readonly env: Env;
  readonly clock: ClusterClock;
  readonly throttle: Throttle;
  readonly network: Network;
  readonly cluster: ClusterAdmin;
  readonly guard: IdentityGuard;
  readonly syncSeconds: Histogram;
  readonly commitSeconds: Histogram;
  /** Resolves when it knows that it was removed from the cluster. */
  readonly leaving: Promise<void>;
  readonly halted: Promise<void>;
  readonly stopped: Promise<Error | null>;
  readonly activity: ActivityMetrics;
  newestTimeline: Timeline | null = null;
  readonly revocations = new PendingRevocations();

  readonly #wal: Wal;
  readonly #storage: WalStorage;
  readonly #node: RawNode;
  /** The log's commit index and last index at start-up. */
  readonly #recovered: { readonly commit: number; readonly lastIndex: number };
  readonly #proposals: Proposals;
  readonly #reads: Reads;
  readonly #admission: WriteAdmission;
  readonly #standBack: StandBack;
  readonly #requests: Requests;
  readonly #driver: Driver;
  readonly #applyLoop: ApplyLoop;
  readonly #retention: LogRetention;
  readonly #installer: SnapshotInstaller;
  readonly #leaderWatch: LeaderWatch;
  readonly #peers: Peers;
  readonly #formation: Formation;
  readonly #stateMonitor: StateMonitor;
  readonly #upkeep: Upkeep;
  readonly #lifecycle: MemberLifecycle;
  readonly #publisher: Publisher;
  #leaderElectedMs = Number.NEGATIVE_INFINITY;

  constructor(config: MemberConfig, world: World, resources: MemberResources) {
    super(resources);
    const { env, failpoint } = world;
    const { identity, wal, hardState, state, network } = resources;
    const { store, members } = state;
    this.config = config;
    this.limits = withClusterQuota(limitsOf(config), this.settings);
    this.memory = openAccounts(env, config);
    this.clusterId = identity.clusterId;
    this.env = env;
    this.throttle = new Throttle(env, this.userLimits);
    this.network = network;
    this.clock = new ClusterClock(this, this.entryTime, () => this.#driver.scheduleTurn());
    this.guard = resources.guard;
    this.commitSeconds = resources.commitSeconds;
    this.activity = resources.activity;
    this.#reads = new Reads(env, this.limits.electionTimeoutMs);
    this.#wal = wal;
    this.#recovered = { commit: hardState.commit, lastIndex: wal.lastIndex() };

    const conf = members.conf ?? EMPTY_CONF;
    const snapshots = new OutgoingSnapshots(store, env, this.confs);
    const storage = new WalStorage(wal, { hardState, conf }, snapshots);
    const node = resources.createNode(raftConfigOf(this, storage, conf));
    this.#storage = storage;
    this.#node = node;
    const onFatal = (error: Error): void => this.abort(error);
    this.#proposals = new Proposals(env.randomInt(2 ** 32));
    this.#applyLoop = new ApplyLoop(
      resources.applier,
      env,
      {
        onEvents: (events) => this.events.applied.emit(events),
        isAwaited: (origin, sequence) => this.#proposals.has(origin, sequence),
        onOutcome: this.#onOutcome.bind(this),
        onConfChange: (entry) => this.#applyConfChange(entry),
        onConfChangeApplied: this.#onConfChangeApplied.bind(this),
        onProgress: (index) => this.#onApplyProgress(index),
        onSlow: (index, ms) =>
          this.log('warn', 'applying took long', {
            index,
            'took-ms': Math.round(ms),
            hint: STEP_HINTS.apply,
          }),
        onStall: (sinceMs) => this.#onApplyStall(sinceMs),
        onTimed: config.timeApplies ? this.activity.timed.bind(this.activity) : null,
        onFatal,
      },
      { appliedIndex: store.appliedIndex, slowMs: config.slowApplyMs ?? DEFAULT_SLOW_APPLY_MS },
    );
    this.move.opened.add(() => this.#updateLessor());
    this.#formation = new Formation(this, resources.logMarkers, resources.initialPeers);
    this.#standBack = new StandBack(this, resources.reserve);
    this.#driver = new Driver({
      node,
      wal,
      storage,
      snapshots,
      network,
      env,
      failpoint,
      proposals: this.#proposals,
      reads: this.#reads,
      tickMs: config.heartbeatMs,
      formation: this.#formation,
      standBack: this.#standBack,
      appliedTerm: () => store.appliedTerm,
      checkForwarded,
      clock: this.clock,
      admitsChange: (entry, from) => this.cluster.admitsForwarded(entry, from),
      onCommitted: (entries) => this.#applyLoop.push(entries),
      onSnapshot: (snapshot, restartLog) => {
        this.#applyLoop.clear();
        this.#installer.install(snapshot, restartLog);
      },
      onSoftState: (current, previous) => this.#onSoftState(current, previous),
      onLeaderAppend: (entries) => this.revocations.appended(entries),
      onUnreachable: (id) => this.#leaderWatch.onUnreachable(id),
      onTick: (nowMs) => this.#onTick(nowMs),
      onFatal,
    });
    this.syncSeconds = this.#driver.syncs.seconds;
    this.#installer = new SnapshotInstaller(this, this.#driver, world);
    this.#installer.storeReplaced.add((meta) => this.#onStoreReplaced(meta));
    this.#installer.installed.add((meta) => this.#onSnapshotInstalled(meta));
    this.#retention = new LogRetention(this, wal, snapshots, this.confs, world);
    this.#leaderWatch = new LeaderWatch(this, node, this.#driver);

    this.#peers = new Peers(this, members, resources);
    this.#stateMonitor = new StateMonitor(this, state.stateHash, this.confs);
    snapshots.withholdWhile(() => this.#stateMonitor.isDisputed);
    this.#upkeep = new Upkeep(this, members, this.#stateMonitor);
    this.cluster = new ClusterAdmin(this, members, this.#driver, this.#leaderWatch);
    this.#lifecycle = new MemberLifecycle(this, this.#proposals, resources, () => this.#halt());
    this.#admission = new WriteAdmission(
      this,
      this.#proposals,
      state.alarms,
      this.#lifecycle,
      resources.reserve,
      this.#standBack,
    );
    this.#requests = new Requests(this, {
      driver: this.#driver,
      proposals: this.#proposals,
      reads: this.#reads,
      admission: this.#admission,
      lifecycle: this.#lifecycle,
      failpoint,
    });
    this.#publisher = new Publisher(this, members, this.#lifecycle, this.#upkeep.versions);
    this.leaving = this.#lifecycle.leaving;
    this.halted = this.#lifecycle.halted;
    this.stopped = this.#lifecycle.stopped;
    store.onFatal(onFatal);
    this.guard.start(this);
  }

  /** Starts raft. Resolves when requests can be served, and rejects if the member ends before that. */
  start(): Promise<void> {
    return this.#lifecycle.start(() => {
      this.#peers.onRemoved((by) => this.#lifecycle.dismiss(this.#peers.noteReport(by)));
      this.#peers.update();
      this.#upkeep.checkAtStart((error) => {
        if (error !== null) this.abort(error);
        if (this.ended) return;
        this.clock.tick();
        this.#driver.start();
        this.#formation.whenFormed(() => {
          this.#installer.listen();
          this.#leaderWatch.start();
        });
        this.network.onPresence((peer, presence) => this.#onPresence(peer, presence));
        this.#maybeServe();
      });
    });
  }

  /** Refuses new requests, lets pending ones finish, transfers leadership and closes everything. */
  stop(): Promise<void> {
    return this.#lifecycle.stop(this.#proposals.size + this.#reads.size);
  }

  abort(error: Error): void {
    this.#lifecycle.abort(error);
  }

  /** Shuts down because the peer `by` reports that this member was removed from the cluster. */
  removedBy(by: bigint): void {
    if (this.ended || !this.#peers.mayDismiss(by)) return;
    this.log('error', 'another member says that this one was removed from the cluster', { by: formatId(by) });
    this.#lifecycle.dismiss(this.#peers.noteReport(by));
  }

  /** Publishes client URLs that were not known at start-up. See `Publisher.advertise`. */
  advertise(clientUrls: readonly string[], done: () => void): void {
    this.#publisher.advertise(clientUrls, done);
  }

  log(level: LogLevel, message: string, fields?: Record<string, unknown>): void {
    this.env.log.log(level, message, { 'member-id': formatId(this.memberId), ...fields });
  }

  // Requests

  propose(...request: Parameters<Requests['propose']>): void {
    this.#requests.propose(...request);
  }

  proposeInternal(...request: Parameters<Requests['proposeInternal']>): void {
    this.#requests.proposeInternal(...request);
  }

  proposeConfChange(...request: Parameters<Requests['proposeConfChange']>): void {
    this.#requests.proposeConfChange(...request);
  }

  confirmRead(...request: Parameters<Requests['confirmRead']>): void {
    this.#requests.confirmRead(...request);
  }

  markStale(isCutOff: () => boolean): void {
    this.#requests.markStale(isCutOff);
  }

  raiseCorruptAlarm(memberId: bigint): void {
    this.#admission.raiseCorruptAlarm(memberId);
  }

  readIndexFor(peer: bigint, term: number): number | null {
    return this.#driver.readIndexFor(peer, term);
  }

  // Status

  get incarnation(): string {
    return this.guard.incarnation;
  }

  get term(): number {
    return this.#driver.term;
  }

  get leader(): bigint {
    return this.#driver.leader;
  }

  get awaitsFirstLeader(): boolean {
    return this.#leaderElectedMs === Number.NEGATIVE_INFINITY;
  }

  get isLeader(): boolean {
    return this.#driver.role === 'leader';
  }

  get isStale(): boolean {
    return this.#requests.isStale || this.#standBack.refusesClients;
  }

  get isCutOff(): boolean {
    return this.#requests.isCutOff || this.#standBack.refusesClients;
  }

  /** See `stand-back.ts`. */
  get standsBack(): boolean {
    return this.#standBack.isActive;
  }

  /** Whether its disk is no reason for an alarm: it has room, or the member stands back. */
  get hasDiskRoom(): boolean {
    return this.#admission.hasDiskRoom;
  }

  /** Whether a write has run into this member's quota, or into its disk's reserve, since start-up. */
  get hasExceededQuota(): boolean {
    return this.#admission.hasExceededQuota;
  }

  get committedIndex(): number {
    return this.#driver.committedIndex;
  }

  get appliedIndex(): number {
    return this.#applyLoop.appliedIndex;
  }

  get ended(): boolean {
    return this.#lifecycle.phase === 'ended';
  }

  get isLogHung(): boolean {
    return this.#leaderWatch.isLogHung;
  }

  get pendingProposals(): number {
    return this.#proposals.size;
  }

  get isPublished(): boolean {
    return this.#publisher.isPublished;
  }

  logEntries(low: number, high: number, maxBytes: number): readonly Entry[] {
    return this.ended ? [] : this.#storage.unmetered(() => this.#node.entries(low, high, maxBytes));
  }

  whenLogged(done: Done): void {
    this.#wal.whenDurable(done);
  }

  retainLogFrom(index: number): void {
    this.#retention.backupIndex = index;
  }

  counts(): MemberCounts {
    return {
      proposalsFailed: this.#proposals.failedTotal,
      readsFailed: this.#reads.failedTotal,
      slowReadRounds: this.#reads.slowRoundsTotal,
      slowApplies: this.#applyLoop.slowRunsTotal,
      lateHeartbeats: this.#driver.lateHeartbeatsTotal,
      proposalBytes: this.#proposals.bytes,
      raftLogBytes: this.#node.status().tailBytes,
      logBytes: this.#wal.writtenBytes,
      diskWaitMs: this.#leaderWatch.diskWaitMs,
      isInstalling: this.#installer.isInstalling,
      promotions: this.cluster.promotions,
    };
  }

  // Reactions to the driver, the apply loop and the snapshot installer

  #onTick(nowMs: number): void {
    this.#formation.tick();
    this.clock.tick();
    this.guard.tick(nowMs);
    // The store is busy with an installation, which may take minutes.
    this.#leaderWatch.tick(nowMs, this.#installer.isInstalling ? null : this.#applyLoop.blockedIndex);
    // A new leader renews no lease before it has applied the entries of earlier terms.
    if (!this.#applyLoop.idle && this.store.appliedTerm < this.term)
      this.lessor.excuseStall(nowMs, nowMs + this.limits.electionTimeoutMs);
    this.lessor.tick();
    this.#retention.tick(nowMs, this.#driver);
    this.#evictEntries();
    this.#proposals.expire(nowMs, (startedMs) => timeoutError(this, startedMs, this.#leaderElectedMs));
    this.#reads.expire(nowMs);
    this.revocations.forgetUpTo(this.appliedIndex);
    this.#lifecycle.checkDrained();
    this.#upkeep.tick(nowMs);
    this.#standBack.tick(nowMs);
    this.#publisher.maybePublish();
  }

  #onPresence(peer: bigint, presence: Presence): void {
    if (this.ended) return;
    if (!this.#formation.isForming) this.#leaderWatch.onPresence(peer, presence);
    if (presence !== 'connected') return;
    this.#formation.tick();
    this.clock.tick();
    this.#upkeep.onPeerConnected();
  }

  #onSoftState({ leader }: SoftState, previous: SoftState): void {
    this.events.status.emit();
    if (leader !== previous.leader) {
      if (leader !== NONE) this.#leaderElectedMs = this.env.monotonicMs();
      this.log('info', 'leader changed', { leader: formatId(leader), term: this.term });
      this.events.leader.emit(leader);
    }
    if (this.isLeader !== (previous.role === 'leader')) {
      this.clock.tick();
      this.#updateLessor();
      this.#upkeep.onRoleChange();
    }
    this.#upkeep.maybeJump();
    this.#maybeServe();
    this.#publisher.maybePublish();
  }

  /** While the cluster follows an etcd, that one decides when a lease ends. */
  #updateLessor(): void {
    if (this.isLeader && !this.move.isFollowing) this.lessor.promote(this, this.limits.electionTimeoutMs);
    else this.lessor.demote();
  }

  #onRevisionJump(): void {
    this.log('info', 'skipped the revisions that may have been lost', { revision: this.store.revision });
    this.events.status.emit();
    this.events.storeReplaced.emit();
  }

  /** Runs for every applied operation. */
  #onOutcome(
    origin: number,
    sequence: number,
    data: Uint8Array,
    operation: Operation,
    applied: Applied,
  ): void {
    const { refusal } = applied;
    if (refusal === null && concernsPeers(operation)) this.#peers.update();
    if (operation.kind === 'revision-jump') this.#onRevisionJump();
    if (refusal === null) this.activity.applied(operation, applied.outcome!, this.isLeader);
    this.#requests.answer(origin, sequence, data, operation, applied, this.#applyLoop.committedMs);
  }

  #onApplyProgress(index: number): void {
    this.#driver.applied(index);
    this.#stateMonitor.applied(index);
    this.events.progress.emit();
    this.#evictEntries();
    this.#maybeServe();
  }

  /**
   * The other members are applying the same entry, and may take longer. That is no reason for an election.
   */
  #onApplyStall(sinceMs: number): void {
    const nowMs = this.env.monotonicMs();
    const stalledMs = nowMs - sinceMs;
    this.#driver.slowTicksFor(stalledMs);
    // A renewal needs a quorum, so leases have to last for as long as this leader waits for one.
    this.lessor.excuseStall(sinceMs, nowMs + stalledMs + 2 * this.limits.electionTimeoutMs);
  }

  /** An entry that is dropped at once dies in the young generation, where collecting it costs nothing. */
  #evictEntries(): void {
    this.#node.evict(this.appliedIndex);
  }

  #applyConfChange(entry: Entry): ConfState | null {
    const conf = this.#driver.applyConfChange(entry);
    if (conf !== null) this.confs.changed(entry.index, conf);
    this.updateMembership();
    return conf;
  }

  #onConfChangeApplied(entry: Entry, { request, change }: DecodedChange, applied: Applied): void {
    const { refusal } = applied;
    if (refusal === null && change !== null) {
      this.log('info', 'membership changed', { change: change.kind, member: formatId(change.id) });
      this.#peers.update();
      if (change.kind === 'remove' && change.id === this.memberId) this.#lifecycle.sendClientsAway();
    }
    if (request !== null) this.#requests.answerConfChange(request, entry.data, applied);
  }

  #onStoreReplaced(snapshot: SnapshotMeta): void {
    this.reload(snapshot);
    this.#applyLoop.restartAt(snapshot.index);
    this.#retention.restartAt(snapshot.index);
    // Not only once the log has restarted, since clients read the new store meanwhile.
    this.events.storeReplaced.emit();
  }

  #onSnapshotInstalled({ index }: SnapshotMeta): void {
    this.log('info', 'installed a snapshot', { index, revision: this.store.revision });
    this.#retention.releaseReplaced();
    this.#peers.update();
    if (this.isRemoved(this.memberId)) this.#lifecycle.leave();
    this.#maybeServe();
  }

  /**
   * Serving begins once the recovered commit index is applied. A sole voter also waits until it leads and
   * has applied its whole log, so that even serializable reads see every write it ever acknowledged.
   */
  #maybeServe(): void {
    const { appliedIndex } = this;
    if (this.#lifecycle.phase !== 'starting' || appliedIndex < this.#recovered.commit) return;
    const isSoleVoter = !this.isLearner && this.confs.current?.voters.length === 1;
    if (isSoleVoter && (!this.isLeader || appliedIndex < this.#recovered.lastIndex || this.awaitsJump))
      return;
    this.log('info', 'applied the recovered log', { 'applied-index': appliedIndex });
    this.#lifecycle.serve();
    this.#formation.start();
    this.#publisher.maybePublish();
  }

  /** Stops all activity and fails every pending request. */
  #halt(): void {
    this.events.status.emit();
    this.#driver.end();
    this.#leaderWatch.close();
    this.#installer.close();
    this.#applyLoop.end();
    this.lessor.close();
    this.throttle.close();
    this.cluster.close();
    const error = new DomainError('SERVER_STOPPED');
    this.#proposals.failAll(error);
    this.#reads.failAll(error);
  }
}
