/** Reads a member's `/metrics`, and turns two readings into the figures of the charts. */
import { histogramBuckets, metricSeries } from '@quorate/client/tools';

/** A histogram's running counts, by their upper bounds in seconds. */
type Buckets = ReadonlyMap<number, number>;

export interface Reading {
  readonly timeMs: number;
  readonly calls: number;
  readonly latency: Buckets;
  readonly sync: Buckets;
  readonly memoryBytes: number | null;
  /** Null if the member makes no backup. */
  readonly backupLagSec: number | null;
}

/** Null stands for a gap in a chart. */
export type Figures = Readonly<Record<'callsPerSec' | 'latencyMs' | 'syncMs' | 'memoryBytes', number | null>>;

/** Those that `parseMetrics` reads. */
export const METRIC_NAMES: readonly string[] = [
  'etcd_server_has_leader',
  'etcd_server_request_duration_seconds_bucket',
  'etcd_disk_wal_fsync_duration_seconds_bucket',
  'grpc_server_handling_seconds_bucket',
  'grpc_server_started_total',
  'process_resident_memory_bytes',
  'quorate_backup_lag_seconds',
];

/** Null if the text has no metrics. */
export function parseMetrics(text: string, timeMs: number): Reading | null {
  const sum = (name: string): number | null =>
    metricSeries(text, name).reduce<number | null>((total, { value }) => (total ?? 0) + value, null);
  const buckets = (name: string): Buckets => histogramBuckets(text, name);
  if (sum('etcd_server_has_leader') === null) return null;
  const latency = buckets('etcd_server_request_duration_seconds');
  return {
    timeMs,
    calls: sum('grpc_server_started_total') ?? 0,
    latency: latency.size > 0 ? latency : buckets('grpc_server_handling_seconds'),
    sync: buckets('etcd_disk_wal_fsync_duration_seconds'),
    memoryBytes: sum('process_resident_memory_bytes'),
    backupLagSec: sum('quorate_backup_lag_seconds'),
  };
}

export function figuresOf(before: Reading | undefined, now: Reading): Figures {
  const { memoryBytes } = now;
  // The counters begin at 0 again after a restart.
  if (before === undefined || now.calls < before.calls)
    return { callsPerSec: null, latencyMs: null, syncMs: null, memoryBytes };
  return {
    callsPerSec: (1000 * (now.calls - before.calls)) / (now.timeMs - before.timeMs),
    latencyMs: p99Ms(before.latency, now.latency),
    syncMs: p99Ms(before.sync, now.sync),
    memoryBytes,
  };
}

/** It interpolates within a bucket, as Prometheus does. */
function p99Ms(before: Buckets, now: Buckets): number | null {
  const counts = [...now]
    .map(([bound, count]) => [bound, count - (before.get(bound) ?? 0)] as const)
    .sort(([a], [b]) => a - b);
  const rank = 0.99 * (counts.at(-1)?.[1] ?? 0);
  if (rank <= 0) return null;
  const at = counts.findIndex(([, count]) => count >= rank);
  const [[low, below], [high, upTo]] = [counts[at - 1] ?? [0, 0], counts[at]!];
  return (
    1000 * (high === Number.POSITIVE_INFINITY ? low : low + ((high - low) * (rank - below)) / (upTo - below))
  );
}
