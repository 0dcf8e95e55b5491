/** Makes the server-wide memory limits hold for several servers together, each in its own thread. */
import type { Counters } from './stats.ts';

const GAUGES = ['heldRequestBytes', 'queuedResponseBytes', 'abandonedCalls'] as const;

/** The memory for `GrpcServerOptions.sharedGauges`. */
export function createSharedGauges(): SharedArrayBuffer {
  return new SharedArrayBuffer(8 * GAUGES.length);
}

export class SharedGauges {
  readonly #totals: BigInt64Array;
  readonly #counters: Counters;
  /** The totals as of the last `sync`. */
  readonly #synced = GAUGES.map(() => 0);

  constructor(memory: SharedArrayBuffer, counters: Counters) {
    this.#totals = new BigInt64Array(memory);
    this.#counters = counters;
  }

  /** Publishes this server's changes, and sets its gauges to the totals of all servers. */
  sync(): void {
    for (let index = 0; index < GAUGES.length; index++) {
      const name = GAUGES[index]!;
      const change = this.#counters[name] - this.#synced[index]!;
      const total = Number(Atomics.add(this.#totals, index, BigInt(change))) + change;
      this.#counters[name] = total;
      this.#synced[index] = total;
    }
  }
}
