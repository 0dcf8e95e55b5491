/**
 * From a data folder to a running member.
 *
 *   1. Lock the folder, then open the WAL (its metadata holds the cluster and member ids) and the store.
 *   2. Recover (`recovery.ts`): finish an interrupted snapshot installation, check that WAL and store match,
 *      write the first entries of a new cluster, and check that the flags fit the folder.
 *   3. Create the lessor, the applier, the network and the member, in that order.
 *   4. Start the member, which replays the entries after the store's applied index.
 *
 * Neither WAL nor store is read in full, so start-up time does not depend on the number of keys.
 */

import { mapSizeFor, openStore } from '@quorate/mvcc';
import { type RaftConfig, RawNode } from '@quorate/raft';
import { openWal, type Recovered, type Wal, type WalOptions } from '@quorate/wal';
import { Alarms } from '../apply/alarms.ts';
import { Applier } from '../apply/applier.ts';
import { StateHash } from '../apply/state-hash.ts';
import { AuthStore } from '../auth/auth-store.ts';
import { BootstrapError } from '../cluster/bootstrap.ts';
import { checkFlagsFitFolder } from '../cluster/flags-check.ts';
import { abandonedMembers, checkQuorumIsLost } from '../cluster/force-new.ts';
import { beginFormation, forgetFormation, isForming } from '../cluster/formation.ts';
import { decodeLogMetadata, encodeLogMetadata, isLogMetadata } from '../cluster/log-metadata.ts';
import { hasAlwaysBeenAlone, loggedMembers } from '../cluster/logged-members.ts';
import { initialPeers, isFounder, plannedCluster } from '../cluster/plan.ts';
import { Listeners } from '../concurrency/listeners.ts';
import type { MemberConfig } from '../config/member-config.ts';
import { type DataFolder, DataFolderError, openDataFolder } from '../data-folder/data-folder.ts';
import { NO_RESERVE } from '../data-folder/disk-reserve.ts';
import { Markers } from '../data-folder/markers.ts';
import type { Logger } from '../env.ts';
import { NO_FAILPOINTS } from '../failures/failpoints.ts';
import { Claims } from '../identity/claims.ts';
import { IdentityGuard } from '../identity/guard.ts';
import { forgetIdentity } from '../identity/refused-folder.ts';
import { LEASES_TABLE, readLease } from '../lease/lease.ts';
import { HASH_KEY_BYTES, LeaseTable } from '../lease/lease-table.ts';
import { Lessor, type LessorOptions } from '../lease/lessor.ts';
import { formatId } from '../membership/ids.ts';
import { MemberRemovedError, Members } from '../membership/members.ts';
import { exponentialBuckets, Histogram } from '../telemetry/histogram.ts';
import type { Network } from '../transport/network.ts';
import type { MemberIdentity } from '../transport/owner.ts';
import { ActivityMetrics } from './activity-metrics.ts';
import { logConversion } from './conversion-log.ts';
import { Member } from './member.ts';
import { addTags, removeTags } from './pair-tag.ts';
import {
  bootstrap,
  checkLogMatchesStore,
  checkNoStore,
  checkRestored,
  checkSameOrigin,
  checkVersion,
  finishInstall,
  forceOnce,
  forceSingleMember,
  hasLog,
  originOf,
} from './recovery.ts';
import type { MemberResources } from './resources.ts';
import { checkLevelIsHeld, checkNoConversion } from './way-back.ts';
import type { World } from './world.ts';

/** Lets the simulator substitute instrumented or deliberately broken components. */
export interface ComponentFactories {
  readonly openStore: typeof openStore;
  readonly createLessor: (options: LessorOptions) => Lessor;
  readonly createNode: (config: RaftConfig) => RawNode;
  readonly createMember: (config: MemberConfig, world: World, resources: MemberResources) => Member;
}

export const DEFAULT_FACTORIES: ComponentFactories = {
  openStore,
  createLessor: (options) => new Lessor(options),
  createNode: (config) => new RawNode(config),
  createMember: (config, world, resources) => new Member(config, world, resources),
};

/**
 * Resolves when the member can serve requests. On failure, everything it opened is closed again.
 * @throws BootstrapError, DataFolderError, and errors of the WAL and the store
 */
export async function startMember(
  config: MemberConfig,
  world: World,
  factories = DEFAULT_FACTORIES,
): Promise<Member> {
  const { env, failpoint } = world;
  const folder = openDataFolder(
    { directory: config.dataDirectory, walDirectory: config.walDirectory },
    world.disk,
    world.modeOf,
    env.log,
  );
  const opened: (() => unknown)[] = [() => folder.release()];
  try {
    failpoint('startAfterLock');
    if (config.holdFeatureLevel) checkNoConversion(world.disk, folder);
    const reserve = world.openReserve
      ? await world.openReserve(folder.directory, folder.walDirectory)
      : NO_RESERVE;
    const walFailed = new Listeners<Error>();
    const found = hasLog(world.disk, folder.walDirectory);
    const markers = new Markers(world.disk, folder.directory);
    const logMarkers = new Markers(world.disk, folder.walDirectory);
    if (found) checkSameOrigin(world, folder);
    else {
      checkNoStore(world, folder);
      removeTags(world.disk, folder);
      forgetFormation(logMarkers);
      forgetIdentity(markers, logMarkers);
    }
    const planned = found ? null : await plannedCluster(config, world);
    const owner = planned ?? PLACEHOLDER_IDENTITY;
    const { wal, recovered } = await openLog(config, world, folder, owner, (error) => walFailed.emit(error));
    opened.push(() => wal.close());
    warnOfRepairs(recovered, env.log);
    const identity = decodeLogMetadata(recovered.metadata);
    checkRestored(world, identity, folder);
    const stateHash = new StateHash();
    const commitSeconds = new Histogram(exponentialBuckets(0.001, 2, 14));
    const activity = new ActivityMetrics();
    const leaseTable = new LeaseTable(env.randomBytes(HASH_KEY_BYTES));
    const store = factories.openStore({
      storage: world.inThread?.backend
        ? { backend: world.inThread.backend }
        : { directory: folder.storeDirectory },
      monotonicMs: () => env.monotonicMs(),
      afterPoll: (callback) => env.afterPoll(callback),
      scheduler: env.scheduler,
      setTimer: (delayMs, callback) => env.setTimer(delayMs, callback),
      inThread: world.inThread !== null,
      quietStart: true,
      preload: { table: LEASES_TABLE, visit: (key, row) => leaseTable.add(readLease(key, row)) },
      flushRow: () => stateHash.row(),
      // The same index and term mean the same entries before it too. The disk may still have older ones.
      whenLogged: (index, term, done) => (wal.isDurable(index, term) ? done(null) : wal.whenDurable(done)),
      onWrite: (counts) => activity.written(counts),
      onCompaction: (progress) => activity.compacted(progress, env.wallMs()),
      onCommit: (elapsedMs) => commitSeconds.observe(elapsedMs / 1000),
      onScan: ({ reason, fileBytes }) =>
        env.log.log('warn', 'reading the whole store before serving', { reason, bytes: fileBytes }),
      onConversion: (conversion) => logConversion(env.log, conversion),
      ...(failpoint === NO_FAILPOINTS ? {} : { failpoint }),
      mapSizeBytes: mapSizeFor(config.quotaBytes),
      memoryBytes: config.memoryBytes,
      ...(config.storeLimits === undefined ? {} : { limits: config.storeLimits }),
    });
    opened.push(() => store.close());
    folder.raiseFormat();

    stateHash.reload(store);
    const members = new Members(store);
    const restarted = await finishInstall(config, world, wal, recovered, store, members);
    checkLogMatchesStore(wal, recovered, store, folder);
    if (!world.inThread?.backend) addTags(world.disk, env, folder);
    // If the previous start died right after creating the log, the log is empty and planning is repeated.
    const cluster = planned ?? (wal.lastIndex() > 0 ? null : await plannedCluster(config, world, identity));
    if (cluster !== null) checkOwner(identity, cluster, folder);
    if (members.isRemoved(identity.memberId)) throw new MemberRemovedError();
    checkVersion(members);
    failpoint('startBeforeBootstrap');
    if (cluster !== null && isFounder(cluster)) beginFormation(logMarkers, identity.memberId, env);
    let hardState = await bootstrap(wal, restarted ?? recovered.hardState, store, cluster);
    const logged = loggedMembers(wal, members, store.appliedIndex);
    if (cluster === null) {
      const origin = originOf(world, folder, wal, store, members);
      await checkFlagsFitFolder(config, { ...logged, self: identity.memberId, origin }, world.resolveHost);
    }
    await forceOnce(config, markers, env, async () => {
      if (cluster !== null) return;
      checkHasFormed(logMarkers);
      await checkQuorumIsLost(identity, logged.members, world.fetchCluster);
      hardState = await forceSingleMember(wal, identity, store, members, hardState, env);
      forgetIdentity(markers, logMarkers);
    });
    const { disk } = world;
    const guard = new IdentityGuard({ env, disk, markers, logMarkers, members, store, term: hardState.term });
    failpoint('startBeforeReplay');
    const peers = await initialPeers(config, world, cluster, members, { identity, logged: logged.members });
    const abandoned = abandonedMembers(wal, store.appliedIndex);

    const leases = factories.createLessor({
      env,
      store,
      table: leaseTable,
      checkpoints: config.leaseCheckpoints ?? 'stored',
    });
    const state = {
      store,
      leases,
      auth: new AuthStore(store),
      alarms: new Alarms(store),
      members,
      stateHash,
    };
    const applier = new Applier(state, failpoint);
    const removed = new Listeners<bigint>();
    const claims = hasAlwaysBeenAlone(logged, identity.memberId)
      ? new Claims({ members, markers, fetchCluster: world.fetchCluster, isFounding: cluster !== null })
      : null;
    const network = await openNetwork(world, identity, state, abandoned, removed, guard, claims);
    opened.push(() => network.close());
    const member = factories.createMember(config, world, {
      identity,
      guard,
      folder,
      reserve,
      wal,
      logMarkers,
      hardState,
      state,
      applier,
      network,
      commitSeconds,
      activity,
      initialPeers: peers,
      abandoned,
      createNode: factories.createNode,
    });
    walFailed.add((error) => member.abort(error));
    removed.add((by) => member.removedBy(by));
    env.log.log('info', 'starting member', {
      'cluster-id': formatId(identity.clusterId),
      'member-id': formatId(identity.memberId),
      'applied-index': store.appliedIndex,
      'committed-index': hardState.commit,
      'last-index': wal.lastIndex(),
      revision: store.revision,
    });
    // From here on the member closes what was opened.
    opened.length = 0;
    reserve.watch(() => store.sizes());
    await member.start();
    opened.push(() => member.stop());
    // Only now has it applied the log, which may have raised the level.
    if (config.holdFeatureLevel) checkLevelIsHeld(member.featureLevel);
    claims?.start(member);
    if (config.mayBeClaimed) await claims?.awaitFirstCall(member, member.stopped);
    return member;
  } catch (error) {
    for (const close of opened.toReversed()) await close();
    throw error;
  }
}

function openNetwork(
  { network, env }: World,
  identity: MemberIdentity,
  { members, auth }: MemberResources['state'],
  abandoned: ReadonlySet<bigint>,
  removed: Listeners<bigint>,
  judge: IdentityGuard,
  claims: Claims | null,
): Network | Promise<Network> {
  if (typeof network !== 'function') return network;
  return network({
    ...identity,
    env,
    isRemoved: (id) => members.isRemoved(id) || abandoned.has(id),
    describe: () => ({ clusterVersion: members.clusterVersion, members: members.list() }),
    clusterLevel: () => members.featureLevel,
    keyDirectory: {
      requiresProof: () => auth.isRestricted,
      keyOf: (id) => members.keyOf(id),
    },
    judge,
    onRemoved: (by) => removed.emit(by),
    onClaim: (claim) => claims?.consider(claim),
    admitsRemotes: () => claims?.hasGrown ?? true,
  });
}

function openLog(
  config: MemberConfig,
  world: World,
  folder: DataFolder,
  owner: MemberIdentity,
  onFatal: (error: Error) => void,
): Promise<{ wal: Wal; recovered: Recovered }> {
  const options: WalOptions = {
    directory: folder.walDirectory,
    metadata: encodeLogMetadata(owner),
    acceptMetadata: isLogMetadata,
    onFatal,
    failpoint: world.failpoint,
    unsafeNoSync: config.unsafeNoFsync,
    ...(config.walSegmentBytes === undefined ? {} : { segmentBytes: config.walSegmentBytes }),
  };
  const { disk, inThread } = world;
  return openWal(inThread === null ? options : { ...options, disk, schedule: inThread.schedule });
}

function warnOfRepairs({ repaired, extended }: Recovered, log: Logger): void {
  if (repaired !== null) log.log('warn', 'cleared a torn write at the end of the log', { ...repaired });
  if (extended !== null) {
    log.log('warn', 'the newest log file was cut short; acknowledged writes may be lost', { ...extended });
  }
}

/** Passed when opening an existing log, whose own metadata then supplies the identity. */
const PLACEHOLDER_IDENTITY: MemberIdentity = { clusterId: 0n, memberId: 0n };

function checkHasFormed(logMarkers: Markers): void {
  if (!isForming(logMarkers)) return;
  throw new BootstrapError(
    '--force-new-cluster is refused, because this folder holds no data: check --data-dir and the mount, ' +
      'or use the member that has the data',
  );
}

function checkOwner(found: MemberIdentity, planned: MemberIdentity, folder: DataFolder): void {
  if (found.clusterId === planned.clusterId && found.memberId === planned.memberId) return;
  throw new DataFolderError(
    'inconsistent',
    `the log in ${folder.walDirectory} was created for another cluster and holds nothing yet: ` +
      'check the --initial-* flags, or move that log and the data folder aside',
  );
}
