/**
 * A whole server in one call: a member, its services, and the listeners in front of them.
 *
 * Start: the member first (its folder, log and store), then the listeners, so that whoever can connect is
 * answered. Stop: listeners close and connections are asked to go; streams that would never end are ended;
 * requests under way finish; then the member closes log and store. A member that ends by itself takes the
 * listeners down with it.
 */

import { freemem, totalmem } from 'node:os';
import {
  createGrpcServer,
  defaultLimits,
  type GrpcServer,
  type HandlerTable,
  type Limits,
  nodeEnv,
} from '@quorate/grpc-server';
import { DEFAULT_LIMITS } from '@quorate/mvcc';
import { resolveSrv } from '@quorate/proto/flags';
import type { Backup } from './backup/backup.ts';
import { BootstrapError } from './cluster/bootstrap.ts';
import { discoverCluster } from './cluster/discovery.ts';
import { discoverBySrv } from './cluster/srv-discovery.ts';
import { awaitsPort, withBoundPort } from './config/advertise.ts';
import { maxCatchUpBytes, maxFollowerLogBytes, type ServerConfig } from './config/config.ts';
import type { DiscoveryConfig } from './config/discovery.ts';
import type { MemberConfig } from './config/member-config.ts';
import { maxStreamsOf } from './config/memory.ts';
import { planThreads, type ThreadPlan, thisMachine } from './config/thread-plan.ts';
import { type Diagnostics, startDiagnostics } from './diagnostics/diagnostics.ts';
import { sleep } from './env.ts';
import { DomainError } from './errors.ts';
import { createHttpFront, type HttpFront, type HttpFrontConfig } from './http/front.ts';
import { memoryMetrics } from './http/metrics/memory.ts';
import { RefusalMetrics } from './http/metrics/refusals.ts';
import { serviceMetrics, trafficMetrics } from './http/metrics/server.ts';
import { startAutoCompaction } from './member/auto-compaction.ts';
import { AutoSpace, freeListLimits } from './member/auto-space.ts';
import { ClientGate } from './member/client-gate.ts';
import { whenJoined } from './member/joined.ts';
import type { Member } from './member/member.ts';
import { hasLog } from './member/recovery.ts';
import { startMember } from './member/start-member.ts';
import { defragmentAtStartup } from './member/startup-defragment.ts';
import type { World } from './member/world.ts';
import { bcryptHasher } from './node/bcrypt.ts';
import { CpuLimitMonitor } from './node/cpu-limit.ts';
import { DiscoveryClient } from './node/discovery-client.ts';
import { FREE_LIST_DISK_LIMITS, hasRoomForCopy, isDiskTight, wouldCopyFillDisk } from './node/disk-space.ts';
import { warmPageCache } from './node/page-cache.ts';
import { openDataFolder, SPOOL_FOLDER, STORE_FOLDER, walDirectoryOf } from './runtime/data-folder.ts';
import { DescriptorReserve } from './runtime/descriptor-reserve.ts';
import { SimpleTokens } from './services/auth/simple-tokens.ts';
import { isExpress } from './services/express-calls.ts';
import { SnapshotFiles } from './services/maintenance/snapshot-files.ts';
import { withPipeline } from './services/pipeline/pipeline.ts';
import { createServices, type Services } from './services/services.ts';
import type { SpareWorkers } from './threads/spare-workers.ts';
import type { ThreadPool } from './threads/thread-pool.ts';
import type { TlsEndpoint } from './tls/endpoint.ts';
import { listenOn, tryListening } from './tls/listen.ts';
import { openServerTls, type ServerTls } from './tls/server-tls.ts';
import { NO_PEERS } from './transport/network.ts';
import { startV2 } from './v2/start.ts';
import { peerWorld } from './wiring/peer-world.ts';

export interface Server {
  readonly member: Member;
  /** For callers in this process. */
  readonly handlers: HandlerTable;
  /** Where clients connect: `127.0.0.1:2379`, or the path of a socket. */
  readonly addresses: readonly string[];
  /** Listeners for HTTP alone, and for health and metrics alone. */
  readonly httpAddresses: readonly string[];
  readonly metricsAddresses: readonly string[];
  /**
   * Calls `done` once the member takes part in its cluster and lets clients in: what etcd waits for before it
   * says that it is ready.
   */
  whenJoined(done: () => void): void;
  /** The memory in use that threads share, which no heap's statistics include. */
  readonly sharedMemoryBytes: number;
  /** Drops caches and spare buffers, for when the server is idle. Answers stay the same. */
  releaseMemory(): void;
  /** Graceful: what is under way finishes. Calling it again changes nothing. */
  stop(): Promise<void>;
  /** Resolves when everything is closed; the error says why when nobody asked for it. */
  readonly stopped: Promise<Error | null>;
}

const GRPC_OVERHEAD_BYTES = 512 * 1024;
/** About 20,000 deleted keys. A shorter entry would not repay starting again after a flush. */
const MAX_TRANSACTION_MS = 100;
/** What calls under way have to finish. */
export const STOP_GRACE_MS = 3_000;
/** For the other members to hear of a new leader, once this one has. */
const NEW_LEADER_NOTICE_MS = 100;
/** From serving until what is loaded late is loaded. */
const PREPARE_MS = 100;
/** What answers have to leave by when the member has failed. */
const CUT_GRACE_MS = 200;

/**
 * @throws ConfigError, DataFolderError, BootstrapError, and the errors of log, store and listeners: nothing
 *   is left open then
 */
export async function startServer(config: ServerConfig, world: World): Promise<Server> {
  for (const warning of config.warnings) world.env.log.log('warn', warning);
  const tls = await openTls(config, world);
  let planned: PlannedThreads | null = null;
  try {
    const walDirectory = walDirectoryOf(config.dataDir, config.walDir);
    const isRestart = world.disk.exists(walDirectory) && hasLog(world.disk, walDirectory);
    if (!isRestart) await checkPorts(config, world);
    planned = await prepareThreads(config, isRestart);
    return await serve(config, world, tls, planned);
  } catch (error) {
    tls.close();
    await planned?.workers.release();
    throw error;
  }
}

/**
 * A self-signed key is written into the data folder, where a running member would pick it up. So a folder
 * that is in use, or not ours, is refused first.
 */
async function openTls({ tls, dataDir, walDir }: ServerConfig, world: World): Promise<ServerTls> {
  if (!tls.client?.selfSigned && !tls.peer?.selfSigned) return openServerTls(tls, world);
  const options = { directory: dataDir, walDirectory: walDir, keepFormat: true };
  const folder = openDataFolder(options, world.disk, () => null, world.env.log);
  try {
    return await openServerTls(tls, world);
  } finally {
    folder.release();
  }
}

interface PlannedThreads {
  readonly plan: ThreadPlan;
  readonly workers: SpareWorkers;
}

/** A new member has no clients yet that would wait for a thread. */
async function prepareThreads(config: ServerConfig, isRestart: boolean): Promise<PlannedThreads | null> {
  const plan = planThreads(config.transportThreads, thisMachine(config.memory.limitBytes));
  if (plan === null) return null;
  const { SpareWorkers } = await import('./threads/spare-workers.ts');
  return { plan, workers: new SpareWorkers(isRestart || !plan.isOnDemand ? plan.baseCount : 0) };
}

async function serve(
  config: ServerConfig,
  world: World,
  tls: ServerTls,
  planned: PlannedThreads | null,
): Promise<Server> {
  const peers = peerWorld(config, world, tls.peer);
  const member = await startMember(memberConfig(config, peers), peers);
  // What is open so far; the newest closes first.
  const opened: (() => unknown)[] = [() => member.stop()];
  try {
    const backup =
      config.backup && (await (await import('./backup/start.ts')).startBackup(member, config.backup));
    if (backup === null) warnOfUnusedSpool(config, world);
    const compaction = startAutoCompaction(member, config.autoCompaction);
    const { env } = world;
    const descriptors = new DescriptorReserve(env);
    const cpuLimit = new CpuLimitMonitor(env);
    void member.stopped.then(() => {
      compaction.stop();
      descriptors.stop();
      cpuLimit.stop();
    });
    const snapshotFiles = new SnapshotFiles(`${config.dataDir}/snapshot`);
    const { jwt, simpleTokenTtlMs, bcryptCost } = config.auth;
    const tokens =
      jwt === null
        ? new SimpleTokens(member, simpleTokenTtlMs)
        : new (await import('./services/auth/jwt-tokens.ts')).JwtTokens(member, jwt);
    const services = createServices(member, {
      build: world.build,
      tokens,
      hasher: bcryptHasher(bcryptCost),
      clientCertAuth: config.clientCertAuth,
      snapshotFiles,
      // No call arrives before the transport exists.
      excessResponseBytes: (): number =>
        Math.max(transport.excessResponseBytes(), threads?.excessResponseBytes ?? 0),
      stopServingOnDefragment: config.stopServingOnDefragment,
      wouldCopyFillDisk: (...copy) => wouldCopyFillDisk(member, ...copy),
    });
    opened.push(() => services.close());
    await defragmentAtStartup(member, config.startupDefragmentBytes, () => wouldCopyFillDisk(member));
    checkRunning(member);
    const disk = { hasRoomForCopy: () => hasRoomForCopy(member), isTight: () => isDiskTight(member) };
    const space = new AutoSpace(member, config.autoSpace, disk, services.maintenanceMetrics);
    void member.halted.then(() => space.stop());
    const diagnostics = await startDiagnostics(member, services.handlers, config);
    const refusals = new RefusalMetrics(env);
    const everywhere: HttpFrontConfig['transport'] = {
      limits: transportLimits(config),
      onRefusal: (refusal) => refusals.add(refusal),
    };
    const front = createHttpFront(member, diagnostics.requests, {
      ...httpConfig(config),
      transport: everywhere,
      hasStalledThread: (): boolean => threads?.hasStalledThread ?? false,
      v2: await startV2(member, config, services.passwords, peers.peerTraffic),
    });
    opened.push(() => front.close(0));
    const threads =
      planned &&
      new (await import('./threads/thread-pool.ts')).ThreadPool({
        ...planned,
        member,
        config,
        requests: diagnostics.requests,
        http: front.handOver,
        tls: tls.client,
        limits: transportLimits(config, planned.plan.count),
      });
    const transport = createGrpcServer({
      handlers: withPipeline(diagnostics.requests.handlers),
      env: { ...nodeEnv, afterPoll: (callback) => member.turnEnd.afterPoll(callback) },
      keepalive: config.keepalive,
      observer: front.observer,
      isExpress,
      sharedGauges: threads?.sharedGauges,
      ...everywhere,
      ...(front.handOver === undefined ? {} : { http: front.handOver }),
    });
    front.addMetrics(trafficMetrics(transport));
    front.addMetrics(serviceMetrics(services));
    front.addMetrics(peers.peerMetrics);
    front.addMetrics(memoryMetrics(member, transport, config.memory.limitBytes));
    front.addMetrics(refusals);
    front.addMetrics(diagnostics);
    if (backup !== null) front.addMetrics(backup);
    front.addMetrics(tls);
    if (threads !== null) front.addMetrics(threads);
    const server = new RunningServer(member, services, transport, threads, front, diagnostics, backup);
    // From here on it closes all the others.
    opened.splice(0, opened.length, () => server.stop());
    void server.stopped.then(() => tls.close());
    if (config.registry !== null) {
      const { startRegistry } = await import('./registry/registry.ts');
      await startRegistry(member, services.handlers, config.registry, descriptors);
    }
    checkRunning(member);
    await threads?.start();
    await server.listen(config, tls.client, descriptors, world);
    if (member.config.clientUrls === null) await advertiseBoundPorts(server, config);
    checkRunning(member);
    env.log.log('info', 'serving client requests', { addresses: server.addresses });
    prepareSoon(server.member, front, world);
    startWarming(member, config);
    return server;
  } catch (error) {
    // Whatever fails after the member has ended is only a consequence.
    const cause = member.ended ? await member.stopped : null;
    for (const close of opened.toReversed()) await closed(close, world);
    throw cause ?? error;
  }
}

/** A member can end during any wait of the start. */
function checkRunning(member: Member): void {
  if (member.ended) throw new DomainError('SERVER_STOPPED');
}

/**
 * A first start writes its cluster into the log before it listens. If it failed only then, the next start
 * would ignore corrected `--initial-*` flags.
 */
async function checkPorts(config: ServerConfig, world: World): Promise<void> {
  const lists = [config.listenClientUrls, config.listenClientHttpUrls, config.listenMetricsUrls];
  if (world.network === NO_PEERS && !config.peerListenerOptional) lists.push(config.listenPeerUrls);
  await tryListening(lists, config.reusePort);
}

/** The spool is not deleted, since the backup continues from it if it is turned on again. */
function warnOfUnusedSpool({ dataDir }: ServerConfig, { disk, env }: World): void {
  const folder = `${dataDir}/${SPOOL_FOLDER}`;
  // Not `exists`, which fails if the spool is a link to a disk that is closed to us, or broken.
  if (!disk.list(dataDir).includes(SPOOL_FOLDER)) return;
  env.log.log('warn', 'the backup is off, but its spool is left and may hold a whole snapshot', { folder });
}

function advertiseBoundPorts({ member, addresses }: Server, config: ServerConfig): Promise<void> {
  const urls = config.advertiseClientUrls.map((url) =>
    withBoundPort(url, config.listenClientUrls, addresses),
  );
  return new Promise((resolve) => member.advertise(urls, resolve));
}

/**
 * What a start leaves out so that it is quick is loaded soon after, not when it is needed: then there may be
 * no file descriptors left, and a member without a thread to flush with would have to end. A bundle
 * needs no descriptor to load HTTP, so it saves that memory until the first request.
 */
function prepareSoon(member: Member, front: HttpFront, world: World): void {
  const timer = member.env.setTimer(PREPARE_MS, () => {
    if (!world.isBundled) front.prepare();
    member.store.prepare();
  });
  void member.stopped.then(() => timer.cancel());
}

function startWarming(member: Member, { dataDir, memory }: ServerConfig): void {
  const roomBytes = Math.min(freemem(), memory.limitBytes) / 2;
  const stop = new AbortController();
  void warmPageCache(`${dataDir}/${STORE_FOLDER}`, roomBytes, stop.signal, member.env);
  void member.stopped.then(() => stop.abort());
}

/** What fails while a start is taken back must not hide why it is. */
async function closed(close: () => unknown, { env }: World): Promise<void> {
  try {
    await close();
  } catch (error) {
    env.log.log('error', 'closing failed', { error });
  }
}

class RunningServer implements Server {
  readonly member: Member;
  readonly addresses: string[] = [];
  readonly httpAddresses: string[] = [];
  readonly metricsAddresses: string[] = [];
  readonly stopped: Promise<Error | null>;
  readonly #services: Services;
  readonly #transport: GrpcServer;
  readonly #threads: ThreadPool | null;
  readonly #front: HttpFront;
  readonly #backup: Backup | null;
  #gate: ClientGate | null = null;
  #closingConnections: Promise<unknown> | null = null;
  #closeTransport: Promise<void> = Promise.resolve();
  #stopping: Promise<void> | null = null;

  constructor(
    member: Member,
    services: Services,
    transport: GrpcServer,
    threads: ThreadPool | null,
    front: HttpFront,
    diagnostics: Diagnostics,
    backup: Backup | null,
  ) {
    this.member = member;
    this.#services = services;
    this.#transport = transport;
    this.#threads = threads;
    this.#front = front;
    this.#backup = backup;
    // Not once it has stopped: a disk that hangs would keep clients at a member that serves nothing.
    this.stopped = member.halted.then(async () => {
      // Those who wait are told why; that takes no longer than a turn.
      await front.close(this.#stopping === null ? CUT_GRACE_MS : STOP_GRACE_MS);
      // Stopped on purpose, the transport is closing already and waits for its last calls.
      await (this.#stopping === null ? this.#closeConnections(0) : this.#closeTransport);
      await threads?.terminate();
      await diagnostics.stopped;
      return member.stopped;
    });
  }

  async listen(
    config: ServerConfig,
    tls: TlsEndpoint | null,
    descriptors: DescriptorReserve,
    { onAccepted }: World,
  ): Promise<void> {
    const { reusePort } = config;
    const gate = new ClientGate(this.member);
    this.#gate = gate;
    const forClients = { reusePort, onAccepted, gate, admits: () => descriptors.admitsClient() };
    const surfaces = [
      [this.#front.metricsTransport, config.listenMetricsUrls, this.metricsAddresses, { reusePort }],
      // HTTP is served by the main thread, so its own listeners have no use for the others.
      [this.#front.httpTransport, config.listenClientHttpUrls, this.httpAddresses, forClients],
      [this.#transport, config.listenClientUrls, this.addresses, { ...forClients, taker: this.#threads }],
    ] as const;
    for (const [transport, urls, addresses, options] of surfaces) {
      if (transport !== null) addresses.push(...(await listenOn(transport, urls, tls, options)));
    }
    // Refusing calls is not enough: Go's client does not repeat a RangeStream elsewhere.
    void this.member.leaving.then(() => this.#closeConnections(STOP_GRACE_MS));
  }

  whenJoined(done: () => void): void {
    this.#gate?.whenOpen(() => whenJoined(this.member, done));
  }

  get handlers(): HandlerTable {
    return this.#services.handlers;
  }

  get sharedMemoryBytes(): number {
    return this.#threads?.keyCacheBytes ?? 0;
  }

  releaseMemory(): void {
    if (this.member.ended) return;
    this.member.store.releaseMemory();
    this.#threads?.releaseMemory();
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #closeConnections(graceMs: number): Promise<void> {
    this.#closingConnections ??= Promise.all([
      this.#transport.close({ graceMs }),
      this.#threads?.close(graceMs),
    ]);
    await this.#closingConnections;
  }

  async #dismissClients(): Promise<void> {
    const { member } = this;
    // First, or they would resume their watches during the election, and lose those that require a leader.
    if (member.isLeader && !member.ended && member.members().length > 1) {
      await new Promise<void>((done) => member.cluster.handOver(done));
      await sleep(member.env, NEW_LEADER_NOTICE_MS);
    }
    const closing = this.#closeConnections(STOP_GRACE_MS);
    this.#services.close();
    await Promise.all([closing, this.#front.close(STOP_GRACE_MS)]);
  }

  async #stop(): Promise<void> {
    this.#closeTransport = this.#dismissClients();
    await this.#closeTransport;
    await this.#backup?.stop();
    await this.member.stop();
    // Connection threads and the export of traces end after the member.
    await this.stopped;
  }
}

function memberConfig(config: ServerConfig, world: World): MemberConfig {
  const { discoverySrv, name, peerUrls, advertiseClientUrls, listenClientUrls } = config;
  return {
    name,
    dataDirectory: config.dataDir,
    walDirectory: config.walDir,
    initialCluster: config.initialCluster,
    hasInitialCluster: config.hasInitialCluster,
    initialClusterMinMembers: config.initialClusterMinMembers,
    advertisedPeerUrls: config.advertisedPeerUrls,
    ...(discoverySrv === null
      ? {}
      : {
          discoverCluster: () =>
            discoverBySrv(
              discoverySrv,
              { name, peerUrls },
              world.resolveSrv ?? resolveSrv,
              world.resolveHost,
            ),
        }),
    ...(config.discovery === null ? {} : { discoverCluster: discoverer(config, config.discovery, world) }),
    initialClusterToken: config.clusterToken,
    initialClusterState: config.initialClusterState,
    forceNewCluster: config.forceNewCluster,
    clientUrls: advertiseClientUrls.some((url) => awaitsPort(url, listenClientUrls))
      ? null
      : advertiseClientUrls,
    heartbeatMs: config.heartbeatMs,
    electionMs: config.electionMs,
    preVote: config.preVote,
    advanceFirstElection: config.advanceFirstElection,
    strictReconfigCheck: config.strictReconfigCheck,
    maxLearners: config.maxLearners,
    snapshotCount: config.snapshotCount,
    snapshotCatchUpEntries: config.snapshotCatchUpEntries,
    maxCatchUpBytes: maxCatchUpBytes(config),
    maxFollowerLogBytes: maxFollowerLogBytes(config),
    maxLogBacklogBytes: config.backup?.maxBacklogBytes,
    maxRequestBytes: config.maxRequestBytes,
    maxProposalBytes: config.memory.proposalBytes,
    storeLimits: {
      rangeCacheBytes: Math.min(DEFAULT_LIMITS.rangeCacheBytes, config.memory.rangeCacheBytes),
      concurrentReadBytes: Math.min(DEFAULT_LIMITS.concurrentReadBytes, config.memory.readBytes),
      maxTransactionMs: MAX_TRANSACTION_MS,
      ...freeListLimits(config.autoSpace, config.quotaBytes),
      ...FREE_LIST_DISK_LIMITS,
    },
    maxTxnOps: config.maxTxnOps,
    quotaBytes: config.quotaBytes,
    memoryBytes: Math.min(totalmem(), config.memory.limitBytes),
    watchProgressIntervalMs: config.watchProgressIntervalMs,
    timeApplies: config.extensiveMetrics,
    versionCheckMs: config.versionCheckMs,
    holdFeatureLevel: config.holdFeatureLevel,
    slowApplyMs: config.slowApplyMs,
    corruptionChecks: config.corruptionChecks,
    leaseCheckpoints: config.leaseCheckpoints,
    unsafeNoFsync: config.unsafeNoFsync,
  };
}

function discoverer(config: ServerConfig, discovery: DiscoveryConfig, { env }: World) {
  return async () => {
    if (config.initialClusterState === 'existing') {
      throw new BootstrapError(
        'discovery only forms new clusters: to join one, set --initial-cluster instead',
      );
    }
    return discoverCluster(new DiscoveryClient(discovery), discovery.token, config, env);
  };
}

function httpConfig(config: ServerConfig): Omit<HttpFrontConfig, 'transport' | 'v2' | 'hasStalledThread'> {
  return {
    hasOwnListeners: config.listenClientHttpUrls.length > 0,
    hasMetricsListeners: config.listenMetricsUrls.length > 0,
    enableGateway: config.enableGateway,
    access: {
      hosts: config.hostWhitelist,
      origins: config.corsOrigins,
      ownUrls: config.advertiseClientUrls,
      clientCertAuth: config.clientCertAuth,
    },
    extensiveMetrics: config.extensiveMetrics,
    maxMessageBytes: config.maxRequestBytes + GRPC_OVERHEAD_BYTES,
  };
}

/**
 * Each waiting upload holds a window, so a low memory limit gets a smaller one. A put of 64 KiB still fits.
 */
const TIGHT_WINDOW_BYTES = 72 * 1024;

/** @param threads that each have a transport with these limits */
function transportLimits(config: ServerConfig, threads = 1): Partial<Limits> {
  const { maxConcurrentStreams, memory } = config;
  const isTight = memory.requestBytes < defaultLimits.maxHeldRequestBytes;
  const uploadBytes = Math.min(defaultLimits.concurrentUploadBytes, memory.requestBytes / 4);
  return {
    maxRequestMessageBytes: config.maxRequestBytes + GRPC_OVERHEAD_BYTES,
    maxHeldRequestBytes: Math.min(defaultLimits.maxHeldRequestBytes, memory.requestBytes),
    streamWindowBytes: isTight ? TIGHT_WINDOW_BYTES : defaultLimits.streamWindowBytes,
    concurrentUploadBytes: Math.ceil(uploadBytes / threads),
    serverQueueBytes: Math.min(defaultLimits.serverQueueBytes, memory.responseBytes),
    connectionQueueBytes: Math.min(defaultLimits.connectionQueueBytes, Math.floor(memory.responseBytes / 2)),
    maxConcurrentStreams,
    maxServerStreams: Math.ceil(Math.min(defaultLimits.maxServerStreams, maxStreamsOf(memory)) / threads),
  };
}
