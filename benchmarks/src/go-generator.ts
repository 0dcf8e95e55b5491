/**
 * Runs the generator in `../go`, which makes its load with etcd's own Go client: one process for each job.
 */
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { spawnBound } from '@quorate/testing';
import { buildGo } from '../../tests/support/go.ts';
import type { JobResult } from './load/job.ts';
import { processFigures, startUsage } from './process-figures.ts';
import type { Identity } from './secure-cluster.ts';

export interface GoLoad {
  readonly workload:
    | 'put'
    | 'get'
    | 'timed-get'
    | 'txn'
    | 'range'
    | 'short-ranges'
    | 'mixed'
    | 'queue'
    | 'scrape'
    | 'health'
    | 'json-get'
    | 'one-call'
    | 'lock'
    | 'renew'
    | 'delete'
    | 'delete-prev'
    | 'delete-txn'
    | 'conflict'
    | 'list'
    | 'list-oldest'
    | 'list-last'
    | 'list-lowest'
    | 'list-keys'
    | 'list-count'
    | 'list-txn'
    | 'list-stream'
    | 'list-past'
    | 'list-past-keys'
    | 'list-past-count'
    | 'list-lease'
    | 'hash-kv'
    | 'hash'
    | 'empty-gets'
    | 'empty-deletes'
    | 'prefix-compares'
    | 'untaken-delete'
    | 'long-keys'
    | 'list-leases'
    | 'list-sorted'
    | 'list-sorted-txn'
    | 'resume'
    | 'replay'
    | 'count-gone'
    | 'aged'
    | 'steady'
    | 'production'
    | 'put-and-read'
    | 'fan-out'
    | 'idle-watches'
    | 'leases'
    | 'flood'
    | 'survivors'
    | 'connections'
    | 'reconnect'
    | 'paced-get'
    | 'paced-put'
    | 'lists-and-puts'
    | 'get-beside-scrapes'
    | `${'get' | 'put'}-beside-${'scans' | 'saves'}`;
  readonly connections: number;
  /** Concurrent calls, over all connections. */
  readonly callers: number;
  readonly keys: number;
  readonly valueBytes: number;
  /** Number of watches, leases, new clients, calls a second, rounds, or times that keys are created again. */
  readonly items: number;
}

export interface GoJob extends GoLoad {
  readonly endpoints: readonly string[];
  /** PEM. When set, connections use TLS. */
  readonly ca?: string;
  /** The certificates of the load's user and of root. */
  readonly identity?: Identity;
  readonly root?: Identity;
  /** Whether the server runs for only half of the time. */
  readonly inTurns?: boolean;
  /** Its password is its name. */
  readonly user?: string;
  /** Whether the generator takes only the CPU time that the server and other generators leave. */
  readonly isIdlePriority?: boolean;
  readonly serverPids: readonly number[];
  readonly serverFolder: string;
  readonly warmupSec: number;
  readonly seconds: number;
  /** The core to pin the generator to, if any. */
  readonly core: number | null;
}

/** Bounds everything but the measurement, because Go's client waits forever for a server that is gone. */
const GRACE_SEC = 300;

/** @returns the path of the program, or null when this machine has no Go */
export async function buildGoGenerator(): Promise<string | null> {
  const folder = await buildGo({ module: 'benchmarks/go', programs: { generator: '.' } });
  return folder && `${folder}/generator`;
}

/**
 * @param onMeasuring called when the warm-up ends
 * @throws Error if a call fails
 */
export async function runGoJob(job: GoJob, onMeasuring: () => void): Promise<JobResult> {
  const program = await buildGoGenerator();
  if (program === null) throw new Error('this case needs Go');
  const pinning = job.core === null ? [] : ['taskset', '-c', String(job.core)];
  const priority = job.isIdlePriority ? ['chrt', '--idle', '0'] : [];
  const [command, ...args] = [...pinning, ...priority, program, JSON.stringify(job)];
  const timeout = Math.ceil(job.warmupSec + job.seconds + GRACE_SEC) * 1_000;
  const child = spawnBound(command, args, { stdio: ['pipe', 'pipe', 'pipe'], timeout });
  const errors = text(child.stderr);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const nextLine = async () => {
    const line = await lines.next();
    if (line.done) throw new Error(`the Go generator ended: ${await errors}`);
    return line.value;
  };
  const generatorCpuSec = () => processFigures([child.pid as number]).cpuSec;
  try {
    await nextLine();
    const cpuBeforeSec = generatorCpuSec();
    const endUsage = startUsage(job.serverPids, job.serverFolder);
    onMeasuring();
    const latency = JSON.parse(await nextLine()) as JobResult['latency'];
    const usage = endUsage();
    const generatorBusy = (generatorCpuSec() - cpuBeforeSec) / usage.seconds;
    return { ...usage, completed: latency.count, failed: 0, firstFailure: undefined, latency, generatorBusy };
  } finally {
    child.kill('SIGKILL');
  }
}
