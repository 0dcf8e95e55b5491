/** What the durations of the WAL's syncs say about its disk. Times are on `Env.monotonicMs`. */
import type { Logger } from '../env.ts';
import { exponentialBuckets, Histogram } from '../telemetry/histogram.ts';
import { RecentMinimum } from './recent-minimum.ts';

/** A disk that has taken this long for a sync is expected to do so again, for that long. */
const STALLED_SYNC_MS = 100;
const STALL_MEMORY_MS = 10 * 60_000;
const SLOW_SYNC_MS = 1000;

export class SyncMonitor {
  /** Time from handing a batch to the WAL until it is durable, in etcd's buckets. */
  readonly seconds = new Histogram(exponentialBuckets(0.001, 2, 14));
  readonly #env: { readonly log: Logger };
  readonly #fastest = new RecentMinimum();
  #stalledMs = Number.NEGATIVE_INFINITY;
  #warnedMs = Number.NEGATIVE_INFINITY;

  constructor(env: { readonly log: Logger }) {
    this.#env = env;
  }

  /** What a sync takes at best. */
  get fastestMs(): number {
    return this.#fastest.ms;
  }

  hasStalledRecently(nowMs: number): boolean {
    return nowMs - this.#stalledMs < STALL_MEMORY_MS;
  }

  /** Records one append, and warns if it was slow. */
  observe(startedMs: number, endedMs: number): void {
    const elapsedMs = endedMs - startedMs;
    this.#fastest.observe(startedMs, endedMs);
    this.seconds.observe(elapsedMs / 1000);
    if (elapsedMs >= STALLED_SYNC_MS) this.#stalledMs = endedMs;
    // Thousands of appends may have waited for the same sync.
    if (elapsedMs <= SLOW_SYNC_MS || startedMs < this.#warnedMs) return;
    this.#warnedMs = endedMs;
    const hint = 'put --wal-dir on an SSD that nothing else writes to';
    this.#env.log.log('warn', 'slow fdatasync', { 'took-ms': Math.round(elapsedMs), hint });
  }
}
