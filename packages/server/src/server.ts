/**
 * A whole server in one call: a member, its services and features, and the listeners in front of them.
 *
 * The member starts first (its folder, log and store) and the listeners last, so that whoever can connect is
 * answered. `wiring/running-server.ts` has the order of a stop.
 */

import type { SecureContextOptions } from 'node:tls';
import { createGrpcServer, nodeEnv } from '@quorate/grpc-server';
import { withBoundPort } from './config/advertise.ts';
import { ownSettings } from './config/cluster-settings.ts';
import type { ServerConfig } from './config/config.ts';
import { announceConsole, startConsole } from './console/start.ts';
import { SPOOL_FOLDER, walDirectoryOf } from './data-folder/data-folder.ts';
import { startDiagnostics } from './diagnostics/diagnostics.ts';
import { DomainError } from './errors.ts';
import { createHttpFront, type HttpFrontConfig } from './http/front.ts';
import { memoryMetrics } from './http/metrics/memory.ts';
import { RefusalMetrics } from './http/metrics/refusals.ts';
import { serviceMetrics, trafficMetrics } from './http/metrics/server.ts';
import { AutoSpace } from './member/auto-space.ts';
import type { Member } from './member/member.ts';
import { hasLog } from './member/recovery.ts';
import { STANDS_BACK } from './member/stand-back.ts';
import { startMember } from './member/start-member.ts';
import { defragmentAtStartup } from './member/startup-defragment.ts';
import { isInMemory, type World } from './member/world.ts';
import { ancestorsOf } from './membership/ancestors.ts';
import { formatId } from './membership/ids.ts';
import { bcryptHasher } from './node/bcrypt.ts';
import { CpuLimitMonitor } from './node/cpu-limit.ts';
import { hasRoomForCopy, isDiskTight, roomToGrow, wouldCopyFillDisk } from './node/disk-space.ts';
import { lendDuty } from './registry/duty.ts';
import { SimpleTokens } from './services/auth/simple-tokens.ts';
import { isExpress } from './services/express-calls.ts';
import { SnapshotFiles } from './services/maintenance/snapshot-files.ts';
import { withPipeline } from './services/pipeline/pipeline.ts';
import { createServices, type Services } from './services/services.ts';
import { DescriptorReserve } from './tls/node/descriptor-reserve.ts';
import type { ServerTls } from './tls/server-tls.ts';
import { startV2 } from './v2/start.ts';
import { checkPorts, openTls, type PlannedThreads, prepareThreads } from './wiring/before-start.ts';
import { countInAccounts } from './wiring/gauges.ts';
import { followSettings } from './wiring/live-settings.ts';
import { peerWorld } from './wiring/peer-world.ts';
import { RunningServer, type Server } from './wiring/running-server.ts';
import { httpConfig, memberConfig, transportLimits } from './wiring/settings.ts';
import { prepareSoon, startWarming } from './wiring/warm-up.ts';

export type { Server };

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
      config.backup && (await (await import('./backup/start.ts')).startBackup(member, config.backup, config));
    if (backup === null) warnOfUnusedSpool(config, world);
    const findWarnings = followSettings(member, config, world);
    const { env } = world;
    const descriptors = new DescriptorReserve(env);
    const cpuLimit = new CpuLimitMonitor(env);
    void member.stopped.then(() => {
      descriptors.stop();
      cpuLimit.stop();
    });
    const snapshotFiles = new SnapshotFiles(`${config.dataDir}/snapshot`);
    const { jwt, simpleTokenTtlMs, bcryptCost } = config.auth;
    const tokens =
      jwt === null
        ? new SimpleTokens(member, simpleTokenTtlMs)
        : new (await import('./services/auth/jwt-tokens.ts')).JwtTokens(member, jwt);
    const authority =
      tls.client &&
      (await (await import('./authority/start.ts')).startAuthority(member, config.setupDir, tls, tls.client));
    // Other members may ask for metrics before there are any.
    let readMetrics = async (): Promise<string> => '';
    const ownServices = createServices(member, {
      readMetrics: () => readMetrics(),
      ownStatus: () => ({
        build: world.build ?? '',
        backup: backup?.state() ?? '',
        ancestors: ancestorsOf(member.store).map(formatId).join(),
      }),
      ownSettings: ownSettings(config),
      backupRecipients: config.backup?.recipients ?? [],
      findWarnings: async () =>
        [member.standsBack ? STANDS_BACK : [], await findWarnings(), authority?.warnings() ?? []].flat(),
      authority,
      tokens,
      hasher: bcryptHasher(bcryptCost),
      clientCertAuth: config.clientCertAuth,
      snapshotFiles,
      stopServingOnDefragment: config.stopServingOnDefragment,
      roomToGrow: () => roomToGrow(member),
      // In memory there is room for a defragmentation, but for no file.
      wouldCopyFillDisk: (folder, ...rest) =>
        isInMemory(world) ? folder === snapshotFiles.folder : wouldCopyFillDisk(member, folder, ...rest),
    });
    opened.push(() => ownServices.close());
    const services = member.move.isFollowing ? await proxied(member, ownServices, config, tls) : ownServices;
    await defragmentAtStartup(member, config.startupDefragmentBytes, () => wouldCopyFillDisk(member));
    checkRunning(member);
    const disk = {
      hasRoomForCopy: () => hasRoomForCopy(member),
      isTight: () => isDiskTight(member),
      fitsCopy: () => !wouldCopyFillDisk(member),
    };
    const space = new AutoSpace(member, config.autoSpace, disk, services.maintenanceMetrics);
    void member.halted.then(() => space.stop());
    const diagnostics = await startDiagnostics(member, services, config, isInMemory(world));
    const v2 = await startV2(member, config, services, peers.peerTraffic);
    const refusals = new RefusalMetrics(env);
    const everywhere: HttpFrontConfig['transport'] = {
      limits: transportLimits(config),
      onRefusal: (refusal) => refusals.add(refusal),
    };
    const webConsole = startConsole(member, config);
    const http = httpConfig(config);
    const front = createHttpFront(member, diagnostics.requests, {
      ...http,
      access: { ...http.access, isMemberOrigin: webConsole?.isMemberOrigin },
      restrict: webConsole?.restrict,
      transport: everywhere,
      hasStalledThread: (): boolean => threads?.hasStalledThread ?? false,
    });
    opened.push(() => front.close(0));
    readMetrics = front.readMetrics;
    const threads =
      planned &&
      new (await import('./threads/thread-pool.ts')).ThreadPool({
        ...planned,
        member,
        config,
        requests: diagnostics.requests,
        calls: services.calls,
        http: front.handOver,
        tls: tls.client,
        limits: transportLimits(config, planned.plan.count),
      });
    const transport = createGrpcServer({
      handlers: withPipeline(diagnostics.requests.handlers),
      env: { ...nodeEnv, afterPoll: (callback) => env.afterPoll(callback) },
      keepalive: config.keepalive,
      observer: front.observer,
      isExpress,
      sharedGauges: threads?.sharedGauges,
      ...everywhere,
      ...(front.handOver === undefined ? {} : { http: front.handOver }),
    });
    countInAccounts(member, transport, threads);
    const server = new RunningServer(member, services, transport, threads, front, diagnostics);
    front.addMetrics(trafficMetrics(transport));
    front.addMetrics(serviceMetrics(services));
    front.addMetrics(peers.peerMetrics);
    front.addMetrics(memoryMetrics(member, config.memory.limitBytes));
    front.addMetrics(refusals);
    front.addMetrics(diagnostics);
    if (backup !== null) server.add(backup);
    // The console comes first, because it may refuse requests for v2.
    if (webConsole !== null) server.add(webConsole);
    server.add(v2);
    front.addMetrics(tls);
    if (authority !== null) front.addMetrics(authority);
    if (threads !== null) {
      front.addMetrics(threads);
      authority?.clientHolders.push(threads);
    }
    // From here on it closes all the others.
    opened.splice(0, opened.length, () => server.stop());
    void server.stopped.then(() => tls.close());
    if (config.registry !== null) {
      const { startRegistry } = await import('./registry/start.ts');
      server.add(await startRegistry(member, services.handlers, config.registry, descriptors));
    } else lendDuty(member);
    checkRunning(member);
    await threads?.start();
    await server.listen(config, tls.client, descriptors, world);
    if (member.config.clientUrls === null) await advertiseBoundPorts(server, config);
    checkRunning(member);
    env.log.log('info', 'serving client requests', { addresses: server.addresses });
    if (webConsole !== null) server.consoleUrl = announceConsole(env, config, server);
    prepareSoon(server.member, front, world);
    if (!isInMemory(world)) startWarming(member, config);
    return server;
  } catch (error) {
    // Whatever fails after the member has ended is only a consequence.
    const cause = member.ended ? await member.stopped : null;
    for (const close of opened.toReversed()) await closed(close, world);
    throw cause ?? error;
  }
}

/** Only a restore makes a cluster follow an etcd, so a member that starts otherwise never needs this. */
async function proxied(
  member: Member,
  services: Services,
  config: ServerConfig,
  { client }: ServerTls,
): Promise<Services> {
  const { withEtcdProxy } = await import('./etcd-proxy/start.ts');
  const tlsOptions = (): SecureContextOptions => client?.copyCredentials().contexts.dial ?? {};
  return { ...services, handlers: withEtcdProxy(member, services.handlers, config, tlsOptions) };
}

/** A member can end during any wait of the start. */
function checkRunning(member: Member): void {
  if (member.ended) throw new DomainError('SERVER_STOPPED');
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

/** What fails while a start is taken back must not hide why it is. */
async function closed(close: () => unknown, { env }: World): Promise<void> {
  try {
    await close();
  } catch (error) {
    env.log.log('error', 'closing failed', { error });
  }
}
