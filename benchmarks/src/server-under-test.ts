/**
 * Starts the benchmark's target: a single member or a local cluster.
 *
 * Members use the default heartbeat and election timeout. Their data folders share a
 * parent, so all logs are on the same disk, unless one is to be `slow`.
 */
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect } from '@quorate/client';
import { services } from '@quorate/proto';
import {
  CLIENT,
  ClusterMember,
  freePorts,
  Mesh,
  type ServerCommand,
  spawnBound,
  startEtcd,
  startQuorate,
  TestCertificate,
} from '@quorate/testing';
import type { ServerName } from './figures.ts';
import { enableUsers, makeSecurity, type Security } from './secure-cluster.ts';

/** Enough for the first line of a stack dump, which names the cause. */
const OUTPUT_CHARACTERS = 64_000;

export interface ServerUnderTest {
  readonly name: ServerName;
  /** One per member, with the leader first. */
  readonly endpoints: readonly [leader: string, ...others: string[]];
  /** A further listener, when TLS was asked for. Only the measured load uses it. */
  readonly tls?: { readonly endpoints: readonly string[]; readonly ca: string } & Partial<
    Security['callers']
  >;
  readonly pids: readonly number[];
  /** Holds the data of all members. */
  readonly folder: string;
  /** The members' recent output, for diagnosing failures. */
  output(): string;
  /** Ends every member with the signal; resolves when all have ended. */
  end(signal: NodeJS.Signals): Promise<void>;
}

export interface StartOptions<Name extends ServerName = 'quorate' | 'etcd'> {
  readonly name: Name;
  readonly members: number;
  /** Added between the members; with 0 they connect directly. */
  readonly roundTripMs?: number;
  /** The last member of a cluster gets this role, and has its data in this folder. */
  readonly slow?: { readonly role: 'leader' | 'follower'; readonly folder: string } | undefined;
  readonly tls?: boolean;
  readonly folder: string;
  readonly command?: ServerCommand | undefined;
  readonly flags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly readyTimeoutMs: number;
}

/** Resolves when a linearizable get is answered (by every member). */
export function startServer({ name, ...rest }: StartOptions<ServerName>): Promise<ServerUnderTest> {
  if (name === 'null') return startNull(rest.folder, rest.tls ?? false);
  const options = { name, ...rest };
  if (options.members > 1) return startCluster(options);
  return options.tls ? startWithTls(options) : startOne(options);
}

/** Run from source, Node's type stripper would count as the floor's memory. @returns the script */
async function bundleNull(folder: string): Promise<string> {
  const { build } = await import('tsup');
  await build({
    config: false,
    silent: true,
    entry: [fileURLToPath(new URL('./null-server.ts', import.meta.url))],
    outDir: folder,
    outExtension: () => ({ js: '.mjs' }),
    format: 'esm',
    noExternal: [/./],
    esbuildOptions: (options) => {
      options.conditions = ['@quorate/source'];
    },
  });
  return join(folder, 'null-server.mjs');
}

async function startNull(folder: string, tls: boolean): Promise<ServerUnderTest> {
  const ca = tls ? TestCertificate.authority(folder, 'benchmark') : undefined;
  const own = ca?.issue('server');
  const files = own === undefined ? [] : [own.certFile, own.keyFile];
  const child = spawnBound(process.execPath, [await bundleNull(folder), folder, ...files], {
    stdio: ['pipe', 'pipe', 'pipe'],
  });
  child.stderr.pipe(process.stderr);
  const exited = once(child, 'exit');
  const [line] = await once(child.stdout, 'data', { signal: AbortSignal.timeout(60_000) });
  const [port, tlsPort] = String(line).split(' ');
  return {
    name: 'null',
    endpoints: [`127.0.0.1:${Number(port)}`],
    ...(ca && { tls: { endpoints: [`127.0.0.1:${Number(tlsPort)}`], ca: ca.cert } }),
    pids: [child.pid as number],
    folder,
    output: () => '',
    async end(signal) {
      child.kill(signal);
      await exited;
    },
  };
}

async function startWithTls(options: StartOptions): Promise<ServerUnderTest> {
  const ca = TestCertificate.authority(options.folder, 'benchmark');
  const { certFile, keyFile } = ca.issue('server');
  const [clientPort, tlsPort] = (await freePorts(2)) as [number, number];
  const flags = [
    ...options.flags,
    `--listen-client-urls=http://127.0.0.1:${clientPort},https://127.0.0.1:${tlsPort}`,
    `--cert-file=${certFile}`,
    `--key-file=${keyFile}`,
  ];
  const server = await startOne({ ...options, flags }, { clientPort });
  return { ...server, tls: { endpoints: [`127.0.0.1:${tlsPort}`], ca: ca.cert } };
}

async function startOne(
  { name, folder, command, flags, env, readyTimeoutMs }: StartOptions,
  port: { clientPort?: number } = {},
): Promise<ServerUnderTest> {
  const start = name === 'quorate' ? startQuorate : startEtcd;
  const process = await start({ dataDirectory: folder, command, flags, env, readyTimeoutMs, ...port });
  return {
    name,
    endpoints: [process.endpoint],
    pids: [process.pid],
    folder,
    output: () => process.output().slice(-OUTPUT_CHARACTERS),
    async end(signal) {
      await process.end(signal);
    },
  };
}

async function startCluster(options: StartOptions): Promise<ServerUnderTest> {
  const { name, folder, flags, env, slow, roundTripMs = 0 } = options;
  const mesh = new Mesh(() => new Map());
  const ports = await freePorts(options.members * 4);
  const tlsEndpoints = ports.slice(options.members * 3).map((port) => `127.0.0.1:${port}`);
  const security = options.tls ? makeSecurity(folder) : undefined;
  const members = Array.from({ length: options.members }, (_, i) => {
    const clientPort = ports[3 * i] as number;
    const peerPort = ports[3 * i + 1] as number;
    const place = {
      name: `m${i + 1}`,
      clientPort,
      peerPort,
      ownClientPort: clientPort,
      ownPeerPort: roundTripMs > 0 ? (ports[3 * i + 2] as number) : peerPort,
      folder: join(slow && i === options.members - 1 ? slow.folder : folder, `m${i + 1}`),
      hasPeerTls: security !== undefined,
    };
    const listeners = `--listen-client-urls=http://127.0.0.1:${clientPort},https://${tlsEndpoints[i]}`;
    const secure = security === undefined ? [] : [...security.flags, listeners];
    const member = new ClusterMember(name, place, [...flags, ...secure], env);
    member.command = options.command;
    return member;
  });
  const end = async (signal: NodeJS.Signals) => {
    await Promise.all(members.map((member) => member.end(signal)));
    await mesh.close();
  };
  try {
    if (roundTripMs > 0) for (const member of members) await delayPeersOf(member, mesh, roundTripMs);
    const initial = members.map((member) => `${member.name}=${member.peerUrl}`).join(',');
    for (const member of members) member.start({ initial, state: 'new' });
    const giveUpMs = performance.now() + options.readyTimeoutMs;
    const leads = await Promise.all(members.map((member) => untilServing(member, giveUpMs)));
    const elected = leads.indexOf(true);
    if (elected < 0) throw new Error('the leader changed while the cluster was starting');
    const leader = slow === undefined ? elected : slow.role === 'leader' ? members.length - 1 : 0;
    if (leader !== elected) await moveLeader(members[elected]!, members[leader]!);
    const ordered = [...members.slice(leader), ...members.slice(0, leader)].map(({ endpoint }) => endpoint);
    const pids = members.map(({ pid }) => pid);
    const output = () => members.map((member) => member.output().slice(-OUTPUT_CHARACTERS)).join('\n');
    if (security !== undefined) await enableUsers(ordered[0]!);
    const tls = security && { tls: { endpoints: tlsEndpoints, ...security.callers } };
    return { name, endpoints: ordered as [string, ...string[]], ...tls, pids, folder, output, end };
  } catch (error) {
    await end('SIGKILL');
    throw error;
  }
}

/** All callers get the same delay, so the mesh need not tell them apart. */
function delayPeersOf({ place }: ClusterMember, mesh: Mesh, roundTripMs: number): Promise<void> {
  const ends = [CLIENT, place.name];
  mesh.cut(ends, ends, { delayMs: roundTripMs / 2 });
  return mesh.proxy(place.name, place.peerPort, place.ownPeerPort, 'clients');
}

async function moveLeader(from: ClusterMember, to: ClusterMember): Promise<void> {
  const [leader, successor] = [connect(from.endpoint), connect(to.endpoint)];
  try {
    const { header } = await successor.maintenance.status();
    await leader.call(
      services['etcdserverpb.Maintenance'].MoveLeader,
      { targetID: header.memberId },
      'write',
    );
  } finally {
    await Promise.all([leader.close(), successor.close()]);
  }
}

/** @returns whether this member leads */
export async function untilServing(member: ClusterMember, giveUpMs: number): Promise<boolean> {
  const client = connect(member.endpoint);
  try {
    for (;;) {
      try {
        await client.kv.get('ready', { timeoutMs: 1_000 });
        const { leader, header } = await client.maintenance.status({ timeoutMs: 1_000 });
        return leader === header.memberId;
      } catch (error) {
        if (!member.isRunning || performance.now() > giveUpMs) {
          throw new Error(
            `${member.name} does not serve: ${error}\n${member.output().slice(-OUTPUT_CHARACTERS)}`,
          );
        }
        await sleep(20);
      }
    }
  } finally {
    await client.close();
  }
}
