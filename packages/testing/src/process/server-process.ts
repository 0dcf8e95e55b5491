/**
 * Runs Quorate or etcd as a child process, behind a common interface.
 *
 * Each runs on free loopback ports with a data folder of its own under the system's temporary folder; `stop`
 * ends exactly the process that was started here and removes the folder (unless it was given).
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client, credentials } from '@grpc/grpc-js';
import { spawnBound } from './child.ts';
import { findEtcd, findProgram } from './find.ts';

export interface ServerProcess {
  readonly name: string;
  /** `host:port` of the client listener. */
  readonly endpoint: string;
  readonly pid: number;
  readonly dataDirectory: string;
  /** Everything the process wrote to standard output and standard error so far (the last 256 kB). */
  output(): string;
  /** Sends `signal` and waits for the end. @returns the exit code, or null when a signal ended it */
  end(signal: NodeJS.Signals): Promise<number | null>;
  /** Resolves with the exit code when the process ends by itself. */
  readonly ended: Promise<number | null>;
  /** SIGKILL, then removal of a data folder made here. */
  stop(): Promise<void>;
}

export interface ServerOptions {
  /** Default: `serverCommand` of its kind. */
  readonly command?: ServerCommand | undefined;
  /** Flags in etcd's form, added to the addresses and the data folder. */
  readonly flags?: readonly string[];
  readonly env?: Record<string, string>;
  /** An existing folder to (re)start in; it is not removed afterwards. */
  readonly dataDirectory?: string;
  /** Client port to listen on; a free one when absent. */
  readonly clientPort?: number;
  /** How long the server may take until it answers. */
  readonly readyTimeoutMs?: number;
}

/** Loopback ports that nobody listens on, and that the kernel gives to nobody else for the next minute. */
export function freePorts(count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, reservePort));
}

/**
 * The side that closes a connection first keeps its port in TIME_WAIT. The kernel does not choose such a
 * port, but a server may ask for it with SO_REUSEADDR, as those of Node and Go do.
 */
async function reservePort(): Promise<number> {
  const server = createServer((socket) => socket.end()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  await once(connect(port, '127.0.0.1').resume(), 'close');
  await once(server.close(), 'close');
  return port;
}

/** `etcd-3.4` is the one that Debian packages: it has the v2 API and writes data of old versions. */
export type ServerKind = 'etcd' | 'etcd-3.4' | 'quorate';

export interface ServerCommand {
  readonly program: string;
  /** The arguments that come before the server's flags. */
  readonly leading: string[];
}

const EXECUTABLE = 'apps/quorate/bin/quorate.mjs';

/** The source and the build of this module lie at different depths. */
function findCheckout(): string {
  for (let folder = import.meta.dirname; folder !== dirname(folder); folder = dirname(folder))
    if (existsSync(join(folder, EXECUTABLE))) return folder;
  throw new Error("outside Quorate's repository, name the server with the `command` option");
}

/**
 * What runs a member: the real etcd, or our server from this repository: from source when
 * `QUORATE_FROM_SOURCE=1`, otherwise the built executable that `npm start` runs.
 * @param top the folder of another checkout, to run its server instead
 * @throws Error when etcd is not there: ask `findEtcd()` first, or `findProgram('etcd')` for the old one
 */
export function serverCommand(kind: ServerKind, top?: string): ServerCommand {
  if (kind !== 'quorate') {
    const program = kind === 'etcd' ? findEtcd() : findProgram('etcd');
    if (program === null) throw new Error(`${kind} is not installed`);
    return { program, leading: [] };
  }
  top ??= findCheckout();
  const node = join(top, 'node_modules/.bin/node');
  const executable = join(top, EXECUTABLE);
  const nodeFlags = readFileSync(executable, 'utf8').split('\n')[0]!.match(/--\S+/g) ?? [];
  const leading =
    process.env.QUORATE_FROM_SOURCE === '1'
      ? ['--conditions=@quorate/source', ...nodeFlags, join(top, 'apps/quorate/src/main.ts')]
      : [...nodeFlags, executable];
  return { program: existsSync(node) ? node : process.execPath, leading };
}

/** The real etcd. @throws Error when it is not there: ask `findEtcd()` first */
export function startEtcd(options: ServerOptions = {}): Promise<ServerProcess> {
  return startServer('etcd', options);
}

/**
 * Debian's etcd 3.4 from the PATH.
 * @throws Error when it is not installed: ask `findProgram('etcd')` first
 */
export function startOldEtcd(options: ServerOptions = {}): Promise<ServerProcess> {
  return startServer('etcd-3.4', options);
}

/** Our server from this repository. */
export function startQuorate(options: ServerOptions = {}): Promise<ServerProcess> {
  return startServer('quorate', options);
}

async function startServer(name: ServerKind, options: ServerOptions): Promise<ServerProcess> {
  const { program, leading } = options.command ?? serverCommand(name);
  const [freeClientPort, peerPort] = (await freePorts(2)) as [number, number];
  const clientPort = options.clientPort ?? freeClientPort;
  const ownFolder = options.dataDirectory === undefined;
  const dataDirectory = options.dataDirectory ?? mkdtempSync(join(tmpdir(), `${name}-data-`));
  const endpoint = `127.0.0.1:${clientPort}`;
  const peer = `http://127.0.0.1:${peerPort}`;
  const child = spawnBound(
    program,
    [
      ...leading,
      `--data-dir=${dataDirectory}`,
      `--listen-client-urls=http://${endpoint}`,
      `--advertise-client-urls=http://${endpoint}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=default=${peer}`,
      ...threadFlags(name),
      ...(options.flags ?? []),
    ],
    { stdio: ['ignore', 'pipe', 'pipe'], env: { ...cleanEnvironment(), ...options.env } },
  );
  let output = '';
  const keep = (chunk: Buffer) => {
    output = (output + chunk.toString()).slice(-262_144);
  };
  child.stdout.on('data', keep);
  child.stderr.on('data', keep);
  const ended = new Promise<number | null>((resolve) => {
    child.once('exit', (code, signal) => {
      // A crash in native code prints nothing.
      if (signal !== null && !child.killed) output += `\n${name} was ended by ${signal}\n`;
      resolve(code);
    });
    child.once('error', () => resolve(-1));
  });
  const end = async (signal: NodeJS.Signals) => {
    if (isRunning(child)) child.kill(signal);
    return ended;
  };
  const server: ServerProcess = {
    name,
    endpoint,
    pid: child.pid ?? -1,
    dataDirectory,
    output: () => output,
    end,
    ended,
    async stop() {
      await end('SIGKILL');
      if (ownFolder) rmSync(dataDirectory, { recursive: true, force: true });
    },
  };
  try {
    await waitUntilServing(server, child, options.readyTimeoutMs ?? 100_000);
  } catch (error) {
    await server.stop();
    throw error;
  }
  return server;
}

/** The caller's environment without the variables that configure a server. */
export function cleanEnvironment(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^ETCD(CTL)?_/.test(name)));
}

/** Lets a suite choose the connection threads, so that what it tests does not depend on the machine. */
export function threadFlags(kind: ServerKind): string[] {
  const threads = process.env.QUORATE_TEST_THREADS;
  return kind === 'quorate' && threads !== undefined ? [`--transport-threads=${threads}`] : [];
}

function isRunning(child: ChildProcess): boolean {
  return child.exitCode === null && child.signalCode === null;
}

function accepts(endpoint: string): Promise<boolean> {
  const [host, port] = endpoint.split(':');
  const socket = connect(Number(port), host);
  return new Promise<boolean>((resolve) => {
    socket.once('connect', () => resolve(true)).on('error', () => resolve(false));
  }).finally(() => socket.destroy());
}

/** Waits until a linearizable read succeeds or is rejected as unauthenticated. */
async function waitUntilServing(
  server: ServerProcess,
  child: ChildProcess,
  timeoutMs: number,
): Promise<void> {
  const giveUp = performance.now() + timeoutMs;
  // Plain connections notice the listener sooner than gRPC's back-off, and take less CPU from the server.
  while (isRunning(child) && performance.now() < giveUp && !(await accepts(server.endpoint))) await sleep(5);
  const client = new Client(server.endpoint, credentials.createInsecure(), {
    'grpc.initial_reconnect_backoff_ms': 20,
    'grpc.max_reconnect_backoff_ms': 50,
  });
  const rangeOfKeyA = Buffer.from([0x0a, 0x01, 0x61]);
  try {
    while (performance.now() < giveUp) {
      if (!isRunning(child)) throw new Error(`${server.name} ended before it served:\n${server.output()}`);
      const served = await new Promise<boolean>((resolve) => {
        client.makeUnaryRequest(
          '/etcdserverpb.KV/Range',
          (bytes: Buffer) => bytes,
          (bytes: Buffer) => bytes,
          rangeOfKeyA,
          { deadline: Date.now() + 1000 },
          (error) => resolve(error === null || error.details.endsWith('user name is empty')),
        );
      });
      if (served) return;
      await sleep(10);
    }
    throw new Error(`${server.name} did not serve within ${timeoutMs} ms:\n${server.output()}`);
  } finally {
    client.close();
  }
}

/** Processor time a process used so far, seconds, and its anonymous memory, bytes (Linux). */
export function processUsage(pid: number): { cpuSec: number; anonymousBytes: number } {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const ticksPerSec = 100;
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const anonymousKib = Number(/RssAnon:\s+(\d+) kB/.exec(status)?.[1] ?? 0);
  return {
    cpuSec: (Number(fields[11]) + Number(fields[12])) / ticksPerSec,
    anonymousBytes: anonymousKib * 1024,
  };
}
