/**
 * One member of the cluster. Services call `propose` to write and `confirmRead` before a linearizable read.
 *
 *     propose ─▶ proposals ─▶ driver ─▶ raft, WAL ─▶ apply loop ─▶ applier ─▶ store
 *                    ▲                                   │
 *                    └───────────── #respond ◀───────────┘
 *
 * The class has four sections: wiring, requests, status, and reactions to the driver and the apply loop.
 * Others see it through the interfaces of `views.ts` and `../consensus/host.ts`, which document its members.
 * `start-member.ts` opens the data folder and constructs it. Read next: `../consensus/driver.ts`.
 */

import type { EventBatch, Store } from '@quorate/mvcc';
import {
  type ConfState,
  EMPTY_CONF,
  type Entry,
  encodeConfChange,
  NONE,
  type RawNode,
  type SnapshotMeta,
  type SoftState,
} from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import type { Alarm } from '../apply/alarms.ts';
import type { Applied } from '../apply/applier.ts';
import { ApplyLoop } from '../apply/apply-loop.ts';
import { decodeEntry, EntryError } from '../apply/entry-codec.ts';
import type { Operation } from '../apply/operations.ts';
import { NO_STAMP, Stamps } from '../apply/stamp.ts';
import type { Caller } from '../auth/access.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import { ClusterAdmin } from '../cluster/admin.ts';
import { Formation } from '../cluster/formation.ts';
import { concernsPeers, Peers } from '../cluster/peers.ts';
import { Publisher } from '../cluster/publisher.ts';
import { type Accounts, openAccounts } from '../config/accounts.ts';
import { limitsOf, type MemberConfig, type MemberLimits } from '../config/member-config.ts';
import type { Recheck } from '../consensus/config-changes.ts';
import { Driver } from '../consensus/driver.ts';
import { checkForwarded, encodeChecked, withLeadersTime } from '../consensus/entry-check.ts';
import type { ActingHost } from '../consensus/host.ts';
import { LeaderWatch } from '../consensus/leader-watch.ts';
import { LogRetention } from '../consensus/log-retention.ts';
import { PendingRevocations } from '../consensus/pending-revocations.ts';
import { type ProposalDone, Proposals } from '../consensus/proposals.ts';
import { Reads, type Urgency } from '../consensus/reads.ts';
import { timeoutError } from '../consensus/timeout-reason.ts';
import { WalStorage } from '../consensus/wal-storage.ts';
import type { Env, LogLevel } from '../env.ts';
import { type Cancellable, DomainError, type Done } from '../errors.ts';
import { StateMonitor } from '../integrity/state-monitor.ts';
import type { Lessor } from '../lease/lessor.ts';
import type { Quotas } from '../limits/quotas.ts';
import { Throttle } from '../limits/throttle.ts';
import type { UserLimits } from '../limits/user-limits.ts';
import { type DecodedChange, encodeChange, type MembershipChange } from '../membership/change.ts';
import { ConfHistory } from '../membership/conf-history.ts';
import { type Feature, levelOfOperation } from '../membership/features.ts';
import { formatId } from '../membership/ids.ts';
import type { MemberInfo } from '../membership/members.ts';
import type { Failpoint } from '../runtime/failpoints.ts';
import type { Histogram } from '../runtime/histogram.ts';
import { Listeners } from '../runtime/listeners.ts';
import { STEP_HINTS, type Timeline } from '../runtime/timeline.ts';
import { TurnEnd } from '../runtime/turn-end.ts';
import { SnapshotInstaller } from '../snapshots/installer.ts';
import { OutgoingSnapshots } from '../snapshots/outgoing.ts';
import type { Network, Presence } from '../transport/network.ts';
import type { ActivityMetrics } from './activity-metrics.ts';
import { MemberLifecycle } from './lifecycle.ts';
import { raftConfigOf } from './raft-config.ts';
import type { MemberResources } from './resources.ts';
import { Upkeep } from './upkeep.ts';
import type { CachedMember, LoggedMember, MeasuredMember, MemberCounts } from './views.ts';
import type { World } from './world.ts';
import { WriteAdmission } from './write-admission.ts';

const DEFAULT_SLOW_APPLY_MS = 100;

export class Member implements ActingHost, MeasuredMember, CachedMember, LoggedMember {
  readonly config: MemberConfig;
  readonly limits: MemberLimits;
  readonly memory: Accounts;
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly env: Env;
  readonly turnEnd: TurnEnd;
  readonly store: Store;
  readonly lessor: Lessor;
  readonly auth: AuthStore;
  readonly quotas: Quotas;
  readonly userLimits: UserLimits;
  readonly throttle: Throttle;
  readonly network: Network;
  readonly cluster: ClusterAdmin;
  readonly syncSeconds: Histogram;
  readonly commitSeconds: Histogram;
  /** Resolves when it knows that it was removed from the cluster. */
  readonly leaving: Promise<void>;
  readonly halted: Promise<void>;
  readonly stopped: Promise<Error | null>;
  readonly activity: ActivityMetrics;
  newestTimeline: Timeline | null = null;
  readonly revocations = new PendingRevocations();

  readonly #state: MemberResources['state'];
  readonly #wal: Wal;
  readonly #storage: WalStorage;
  readonly #node: RawNode;
  readonly #failpoint: Failpoint;
  /** The log's commit index and last index at start-up. */
  readonly #recovered: { readonly commit: number; readonly lastIndex: number };
  readonly #confs: ConfHistory;
  readonly #proposals: Proposals;
  readonly #stamps = new Stamps();
  readonly #reads: Reads;
  readonly #admission: WriteAdmission;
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
  readonly #appliedListeners = new Listeners<EventBatch>();
  readonly #progressListeners = new Listeners<void>();
  readonly #leaderListeners = new Listeners<bigint>();
  readonly #storeReplacedListeners = new Listeners<void>();
  readonly #statusListeners = new Listeners<void>();
  #leaderElectedMs = Number.NEGATIVE_INFINITY;
  #isLearner = true;
  #isAlone = false;
  #isStale = false;
  #isHopeless = (): boolean => false;

  constructor(config: MemberConfig, world: World, resources: MemberResources) {
    const { env, failpoint } = world;
    const { identity, wal, hardState, state, network } = resources;
    const { store, members } = state;
    this.config = config;
    this.limits = limitsOf(config);
    this.memory = openAccounts(env, config);
    this.clusterId = identity.clusterId;
    this.memberId = identity.memberId;
    this.env = env;
    this.turnEnd = new TurnEnd(env);
    this.store = store;
    this.lessor = state.leases;
    this.auth = state.auth;
    this.quotas = resources.applier.quotas;
    this.userLimits = resources.applier.userLimits;
    this.throttle = new Throttle(env, this.userLimits);
    this.network = network;
    this.commitSeconds = resources.commitSeconds;
    this.activity = resources.activity;
    this.#reads = new Reads(env, this.limits.electionTimeoutMs);
    this.#state = state;
    this.#wal = wal;
    this.#failpoint = failpoint;
    this.#recovered = { commit: hardState.commit, lastIndex: wal.lastIndex() };
    this.#confs = new ConfHistory(store.appliedIndex, members.conf);
    this.#updateMembership();

    const conf = members.conf ?? EMPTY_CONF;
    const snapshots = new OutgoingSnapshots(store, env, this.#confs);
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
        onEvents: (events) => this.#appliedListeners.emit(events),
        isAwaited: (origin, sequence) => this.#proposals.has(origin, sequence),
        onOutcome: this.#respond.bind(this),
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
    this.#formation = new Formation(this, resources.logMarkers, resources.initialPeers);
    this.#driver = new Driver({
      node,
      wal,
      storage,
      snapshots,
      network,
      env,
      failpoint,
      turnEnd: this.turnEnd,
      proposals: this.#proposals,
      reads: this.#reads,
      tickMs: config.heartbeatMs,
      formation: this.#formation,
      appliedTerm: () => store.appliedTerm,
      checkForwarded,
      amendForwarded: (entries) => withLeadersTime(entries, env.wallMs()),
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
    this.#installer.storeReplaced.add((meta) => this.#reloadState(meta));
    this.#installer.installed.add((meta) => this.#onSnapshotInstalled(meta));
    this.#retention = new LogRetention(this, wal, snapshots, this.#confs, world);
    this.#leaderWatch = new LeaderWatch(this, node, this.#driver);

    this.#peers = new Peers(this, members, resources);
    this.#stateMonitor = new StateMonitor(this, state.stateHash, this.#confs);
    snapshots.withholdWhile(() => this.#stateMonitor.isDisputed);
    this.#upkeep = new Upkeep(this, members, this.#stateMonitor);
    this.cluster = new ClusterAdmin(this, members, this.#driver, this.#leaderWatch);
    this.#lifecycle = new MemberLifecycle(this, this.#proposals, resources, () => this.#halt());
    this.#admission = new WriteAdmission(this, this.#proposals, state.alarms, this.#lifecycle);
    this.#publisher = new Publisher(this, members, this.#lifecycle, this.#upkeep.versions);
    this.leaving = this.#lifecycle.leaving;
    this.halted = this.#lifecycle.halted;
    this.stopped = this.#lifecycle.stopped;
    store.onFatal(onFatal);
  }

  /** Starts raft. Resolves when requests can be served, and rejects if the member ends before that. */
  start(): Promise<void> {
    return this.#lifecycle.start(() => {
      this.#peers.onRemoved((by) => this.#lifecycle.dismiss(this.#peers.noteReport(by)));
      this.#peers.update();
      this.#upkeep.checkAtStart((error) => {
        if (error !== null) this.abort(error);
        if (this.ended) return;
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

  propose(
    operation: Operation,
    encodedBytes: number,
    deadlineMs: number,
    done: ProposalDone,
    caller: Caller | null = null,
    call: (Cancellable & { readonly peer?: string }) | null = null,
    peer = call?.peer ?? '',
  ): void {
    const nowMs = this.env.monotonicMs();
    if (this.#lifecycle.isClosing) done(new DomainError('SERVER_STOPPED'), null);
    else if (this.#awaitsJump) done(new DomainError('MEMBER_JOINING'), null);
    else if (encodedBytes > this.limits.maxRequestBytes) done(new DomainError('REQUEST_TOO_LARGE'), null);
    else if (this.#admission.isOverloaded(operation)) done(new DomainError('TOO_MANY_REQUESTS'), null);
    else if (this.#admission.isFutile(operation)) done(new DomainError('CORRUPT_CLUSTER'), null);
    else if (this.#admission.exceedsQuota(operation, nowMs))
      this.#admission.refuseOverQuota(operation, caller, done);
    else this.proposeInternal(operation, deadlineMs, done, caller, call, nowMs, peer);
  }

  proposeInternal(
    operation: Operation,
    deadlineMs: number,
    done: ProposalDone,
    caller: Caller | null = null,
    call: Cancellable | null = null,
    nowMs = this.env.monotonicMs(),
    peer = '',
  ): void {
    if (levelOfOperation(operation) > this.featureLevel) {
      done(new DomainError('NOT_CAPABLE'), null);
      return;
    }
    const sequence = this.#proposals.nextSequence();
    const stamp = this.hasFeature('stamps')
      ? this.#stamps.of(operation, this.env.wallMs(), caller?.user ?? '', peer)
      : NO_STAMP;
    let data: Uint8Array;
    try {
      data = encodeChecked(this.#proposals.origin, sequence, operation, caller, stamp);
    } catch (error) {
      if (!(error instanceof EntryError)) throw error;
      done(error, null);
      return;
    }
    this.#register(sequence, data, nowMs, deadlineMs, done, call);
    this.#driver.propose(sequence);
  }

  proposeConfChange(
    change: MembershipChange,
    deadlineMs: number,
    done: Done,
    recheck: Recheck | null = null,
  ): void {
    if (this.#lifecycle.isClosing) {
      done(new DomainError('SERVER_STOPPED'));
      return;
    }
    const sequence = this.#proposals.nextSequence();
    const request = { origin: this.#proposals.origin, sequence };
    const data = encodeConfChange(encodeChange(request, change, recheck !== null));
    this.#register(sequence, data, this.env.monotonicMs(), deadlineMs, (error) => done(error), null);
    this.#driver.proposeConfChange(sequence, recheck);
  }

  confirmRead(deadlineMs: number, done: Done, urgency: Urgency | null = null): void {
    if (this.#lifecycle.isClosing) {
      done(new DomainError('SERVER_STOPPED'));
      return;
    }
    const nowMs = this.env.monotonicMs();
    this.newestTimeline = this.#reads.add(
      Math.min(deadlineMs, nowMs + this.limits.requestTimeoutMs),
      this.#isStale && urgency === null ? this.#endingStaleness(done) : done,
      nowMs,
      urgency,
    );
    this.#driver.scheduleTurn();
  }

  #endingStaleness(done: Done): Done {
    return (error) => {
      if (error === null) this.#isStale = false;
      done(error);
    };
  }

  readIndexFor(peer: bigint, term: number): number | null {
    return this.#driver.readIndexFor(peer, term);
  }

  raiseCorruptAlarm(memberId: bigint): void {
    this.#admission.raiseCorruptAlarm(memberId);
  }

  #register(
    sequence: number,
    data: Uint8Array,
    nowMs: number,
    deadlineMs: number,
    done: ProposalDone,
    call: Cancellable | null,
  ): void {
    const untilMs = Math.min(deadlineMs, nowMs + this.limits.requestTimeoutMs);
    this.newestTimeline = this.#proposals.add(sequence, data, nowMs, untilMs, done, call);
  }

  /** Runs for every applied operation, and answers the request if it is waiting on this member. */
  #respond(origin: number, sequence: number, data: Uint8Array, operation: Operation, applied: Applied): void {
    const { refusal, outcome } = applied;
    if (refusal === null && concernsPeers(operation)) this.#peers.update();
    if (operation.kind === 'revision-jump') this.#onRevisionJump();
    if (refusal === null) this.activity.applied(operation, this.isLeader);
    const { committedMs } = this.#applyLoop;
    const done = this.#proposals.take(origin, sequence, data, committedMs);
    if (done !== null) {
      this.#isStale = false;
      this.#failpoint('beforeAnswer');
    }
    // Writes through other members fill this disk too, so every entry is checked. The write that crosses
    // the quota has been applied, so it succeeds, and the alarm stops the next (sem-177).
    if (refusal === null && this.#admission.hasFilledQuota(operation, committedMs ?? 0))
      this.#admission.refuseOverQuota(operation, decodeEntry(data).caller, null);
    done?.(refusal, outcome);
    this.#lifecycle.checkDrained();
  }

  // Status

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

  get isLearner(): boolean {
    return this.#isLearner;
  }

  get isAlone(): boolean {
    return this.#isAlone;
  }

  get isStale(): boolean {
    return this.#isStale || this.#awaitsJump;
  }

  /** The cluster was restored, and its next revision may still be one that clients have seen before. */
  get #awaitsJump(): boolean {
    return this.store.gaps.openAfter !== null;
  }

  get isStranded(): boolean {
    return this.#isStale && this.#isHopeless();
  }

  /** Makes it stale until a read has been confirmed or a write answered, and stranded while `isHopeless`. */
  markStale(isHopeless: () => boolean): void {
    this.#isStale = true;
    this.#isHopeless = isHopeless;
  }

  get isJoining(): boolean {
    return (
      this.#isLearner && this.#state.members.get(this.memberId) === null && !this.isRemoved(this.memberId)
    );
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

  get clusterVersion(): string | null {
    return this.#state.members.clusterVersion;
  }

  get featureLevel(): number {
    return this.#state.members.featureLevel;
  }

  hasFeature(feature: Feature): boolean {
    return this.#state.members.hasFeature(feature);
  }

  get downgradeTarget(): string | null {
    return this.#state.members.downgradeTarget;
  }

  get isPublished(): boolean {
    return this.#publisher.isPublished;
  }

  members(): readonly MemberInfo[] {
    return this.#state.members.list();
  }

  isRemoved(memberId: bigint): boolean {
    return this.#state.members.isRemoved(memberId);
  }

  /** Whether a write has run into this member's quota since start-up. */
  get hasExceededQuota(): boolean {
    return this.#admission.hasExceededQuota;
  }

  get stateHash(): bigint {
    return this.#state.stateHash.now.hash;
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

  alarms(): readonly Alarm[] {
    return this.#state.alarms.list();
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

  onApplied(listener: (batch: EventBatch) => void): void {
    this.#appliedListeners.add(listener);
  }

  onAppliedFirst(listener: (batch: EventBatch) => void): void {
    this.#appliedListeners.prepend(listener);
  }

  onStatusChange(listener: () => void): void {
    this.#statusListeners.add(listener);
  }

  onProgress(listener: () => void): void {
    this.#progressListeners.add(listener);
  }

  onStoreReplaced(listener: () => void): void {
    this.#storeReplacedListeners.add(listener);
  }

  onLeaderChange(listener: (leader: bigint) => void): void {
    this.#leaderListeners.add(listener);
  }

  // Reactions to the driver, the apply loop and the snapshot installer

  #onTick(nowMs: number): void {
    this.#formation.tick();
    // The store is busy with an installation, which may take minutes.
    this.#leaderWatch.tick(nowMs, this.#installer.isInstalling ? null : this.#applyLoop.blockedIndex);
    // A new leader renews no lease before it has applied the entries of earlier terms.
    if (!this.#applyLoop.idle && this.store.appliedTerm < this.term)
      this.lessor.excuseStall(nowMs, nowMs + this.limits.electionTimeoutMs);
    this.#retention.tick(nowMs, this.#driver);
    this.#evictEntries();
    this.#proposals.expire(nowMs, (startedMs) => timeoutError(this, startedMs, this.#leaderElectedMs));
    this.#reads.expire(nowMs);
    this.revocations.forgetUpTo(this.appliedIndex);
    this.#lifecycle.checkDrained();
    this.#upkeep.tick(nowMs);
    this.#publisher.maybePublish();
  }

  #onPresence(peer: bigint, presence: Presence): void {
    if (this.ended) return;
    if (!this.#formation.isForming) this.#leaderWatch.onPresence(peer, presence);
    if (presence !== 'connected') return;
    this.#formation.tick();
    this.#upkeep.onPeerConnected();
  }

  #onSoftState({ leader }: SoftState, previous: SoftState): void {
    this.#statusListeners.emit();
    if (leader !== previous.leader) {
      if (leader !== NONE) this.#leaderElectedMs = this.env.monotonicMs();
      this.log('info', 'leader changed', { leader: formatId(leader), term: this.term });
      this.#leaderListeners.emit(leader);
    }
    if (this.isLeader !== (previous.role === 'leader')) {
      if (this.isLeader) this.lessor.promote(this, this.limits.electionTimeoutMs);
      else this.lessor.demote();
      this.#upkeep.onRoleChange();
    }
    this.#upkeep.maybeJump();
    this.#maybeServe();
    this.#publisher.maybePublish();
  }

  #onRevisionJump(): void {
    this.log('info', 'skipped the revisions that may have been lost', { revision: this.store.revision });
    this.#statusListeners.emit();
    this.#storeReplacedListeners.emit();
  }

  #onApplyProgress(index: number): void {
    this.#driver.applied(index);
    this.#stateMonitor.applied(index);
    this.#progressListeners.emit();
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
    if (conf !== null) this.#confs.changed(entry.index, conf);
    this.#updateMembership();
    return conf;
  }

  #onConfChangeApplied(entry: Entry, { request, change }: DecodedChange, applied: Applied): void {
    const { refusal, outcome } = applied;
    if (refusal === null && change !== null) {
      this.log('info', 'membership changed', { change: change.kind, member: formatId(change.id) });
      this.#peers.update();
      if (change.kind === 'remove' && change.id === this.memberId) this.#lifecycle.sendClientsAway();
    }
    if (request === null) return;
    // A change is proposed repeatedly, so the refusal of one copy need not be the last word.
    const isInDoubt = refusal !== null && this.#proposals.isInDoubt(request.sequence);
    const error = isInDoubt ? new DomainError('REQUEST_TIMED_OUT') : refusal;
    this.#proposals.take(request.origin, request.sequence, entry.data)?.(error, outcome);
  }

  /** Cached because every request checks it. A snapshot changes it too. */
  #updateMembership(): void {
    const conf = this.#confs.current;
    this.#isLearner = !conf?.voters.includes(this.memberId);
    this.#isAlone =
      !this.#isLearner && conf!.voters.length + conf!.votersOutgoing.length + conf!.learners.length === 1;
    this.#statusListeners.emit();
  }

  /** Rebuilds every in-memory copy of the store's tables after a snapshot has replaced them. */
  #reloadState({ index, conf }: SnapshotMeta): void {
    const { members, alarms, stateHash } = this.#state;
    members.reload();
    alarms.reload();
    this.lessor.reload();
    this.auth.reload();
    this.quotas.reload();
    this.userLimits.reload();
    stateHash.reload(this.store);
    this.#confs.restart(index, members.conf ?? conf);
    this.#updateMembership();
    this.#applyLoop.restartAt(index);
    this.#retention.restartAt(index);
    // Not only once the log has restarted, since clients read the new store meanwhile.
    this.#storeReplacedListeners.emit();
  }

  #onSnapshotInstalled({ index }: SnapshotMeta): void {
    this.log('info', 'installed a snapshot', { index, revision: this.store.revision });
    this.#retention.releaseReplaced();
    this.#peers.update();
    if (this.#state.members.isRemoved(this.memberId)) this.#lifecycle.leave();
    this.#maybeServe();
  }

  /**
   * Serving begins once the recovered commit index is applied. A sole voter also waits until it leads and
   * has applied its whole log, so that even serializable reads see every write it ever acknowledged.
   */
  #maybeServe(): void {
    const { appliedIndex } = this;
    if (this.#lifecycle.phase !== 'starting' || appliedIndex < this.#recovered.commit) return;
    const isSoleVoter = !this.#isLearner && this.#confs.current?.voters.length === 1;
    if (isSoleVoter && (!this.isLeader || appliedIndex < this.#recovered.lastIndex || this.#awaitsJump))
      return;
    this.log('info', 'applied the recovered log', { 'applied-index': appliedIndex });
    this.#lifecycle.serve();
    this.#formation.start();
    this.#publisher.maybePublish();
  }

  /** Stops all activity and fails every pending request. */
  #halt(): void {
    this.#statusListeners.emit();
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
