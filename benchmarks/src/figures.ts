/** The metrics of one case on one server, and their median over several runs. */
import type { JobResult } from './load/job.ts';

/** `null` is the floor: see `null-server.ts`. */
export const SERVERS = ['quorate', 'null', 'etcd'] as const;
export type ServerName = (typeof SERVERS)[number];

/**
 * All fields but `failure` are numbers, so that medians can be taken per field. Those that do not apply to a
 * case are absent.
 */
export interface Figures {
  readonly perSec?: number;
  readonly p50Ms?: number;
  readonly p99Ms?: number;
  readonly p999Ms?: number;
  readonly maxMs?: number;
  /** User and system time of the server for each completed call. */
  readonly serverCpuUs?: number;
  /** The main thread's part of that. It means nothing for etcd, whose work moves between threads. */
  readonly mainCpuUs?: number;
  /** Bytes written to the block device by all processes. */
  readonly writtenBytesPerCall?: number;
  /** Page cache that the server made dirty: see `process-figures.ts`. */
  readonly dirtiedBytesPerCall?: number;
  readonly idleMemoryMib?: number;
  readonly peakMemoryMib?: number;
  /** When the load ends, before the server can notice that it is idle. */
  readonly endMemoryMib?: number;
  readonly longestStallMs?: number;
  /** Share of one core. */
  readonly generatorBusy?: number;
  readonly failed?: number;
  /** Background operations (lists, compactions, ...) completed per second. */
  readonly meanwhilePerSec?: number;
  /** Fraction of the time during which a background operation was running. */
  readonly meanwhileShare?: number;
  /** Fraction of one core that an idle server uses. */
  readonly restCpu?: number;
  readonly diskMib?: number;
  readonly restartMs?: number;
}

export interface Run {
  readonly server: ServerName;
  readonly group: string;
  readonly name: string;
  readonly unit: string;
  readonly repeat: number;
  readonly figures: Figures;
  /** Text of the first failed call. */
  readonly failure?: string;
}

export function loadFigures(result: JobResult): Figures {
  const { latency } = result;
  const calls = Math.max(1, result.completed);
  return {
    perSec: result.completed / result.seconds,
    p50Ms: latency.p50Us / 1_000,
    p99Ms: latency.p99Us / 1_000,
    p999Ms: latency.p999Us / 1_000,
    maxMs: latency.maxUs / 1_000,
    serverCpuUs: (result.serverCpuSec * 1e6) / calls,
    mainCpuUs: (result.mainCpuSec * 1e6) / calls,
    ...(result.diskWrittenBytes === undefined
      ? {}
      : { writtenBytesPerCall: result.diskWrittenBytes / calls }),
    dirtiedBytesPerCall: result.serverDirtiedBytes / calls,
    generatorBusy: result.generatorBusy,
    failed: result.failed,
  };
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : (upper + (sorted[middle - 1] ?? upper)) / 2;
}

export function medianFigures(runs: readonly Figures[]): Figures {
  const names = new Set(runs.flatMap((run) => Object.keys(run) as (keyof Figures)[]));
  return Object.fromEntries([...names].map((name) => [name, median(runs.flatMap((run) => run[name] ?? []))]));
}
