/** Durations of defragmentations and snapshot downloads, with etcd's buckets. */
import type { Env } from '../env.ts';
import { exponentialBuckets, Histogram } from '../telemetry/histogram.ts';

export class MaintenanceMetrics {
  /** Defragmentations that succeeded. */
  readonly defragmentSeconds = new Histogram(exponentialBuckets(0.1, 2, 13));
  /** Snapshots that were sent completely, timed from the request. */
  readonly snapshotSeconds = new Histogram(exponentialBuckets(0.01, 2, 17));
  readonly #env: Pick<Env, 'monotonicMs'>;
  #defragmenting = 0;

  constructor(env: Pick<Env, 'monotonicMs'>) {
    this.#env = env;
  }

  /** The number of defragmentations in progress. */
  get defragmenting(): number {
    return this.#defragmenting;
  }

  /** Starts timing a defragmentation; call the result once when it ends. */
  defragment(): (succeeded: boolean) => void {
    const startedMs = this.#env.monotonicMs();
    this.#defragmenting++;
    return (succeeded) => {
      this.#defragmenting--;
      if (succeeded) this.defragmentSeconds.observe((this.#env.monotonicMs() - startedMs) / 1000);
    };
  }

  /** Starts timing a snapshot; call the result when it has been sent. */
  snapshot(): () => void {
    const startedMs = this.#env.monotonicMs();
    return () => this.snapshotSeconds.observe((this.#env.monotonicMs() - startedMs) / 1000);
  }
}
