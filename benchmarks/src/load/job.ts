/** The IPC messages to and from the generator process. */
import type { Usage } from '../process-figures.ts';
import type { LatencySummary } from './histogram.ts';
import type { Operation } from './operations.ts';

/** The order in which calls use keys. */
export type KeyOrder =
  /** Uniformly among `[0, keys)`. */
  | { readonly order: 'random'; readonly keys: number }
  /** 0, `step`, 2 x `step`, ... modulo `keys`. */
  | { readonly order: 'steps'; readonly keys: number; readonly step: number };

export interface Share {
  readonly operation: Operation;
  readonly keys: KeyOrder;
  /** Relative weight in the mix. */
  readonly weight: number;
}

/** The length of a run: a duration after an unmeasured warm-up, or a number of calls without warm-up. */
export type Span = { readonly warmupSec: number; readonly seconds: number } | { readonly operations: number };

export interface Credentials {
  /** PEM. When set, connections use TLS. */
  readonly ca?: string | undefined;
  readonly token?: string | undefined;
}

interface JobBase extends Credentials {
  /** Assigned to connections round-robin. */
  readonly endpoints: readonly string[];
  /** Their CPU time is sampled before and after the measurement, along with the bytes written to disk. */
  readonly serverPids: readonly number[];
  readonly serverFolder: string;
  readonly connections: number;
  readonly span: Span;
}

export type Job =
  /** Closed loop, with `connections` x `clientsPerConnection` clients. */
  | (JobBase & {
      readonly kind: 'closed';
      readonly clientsPerConnection: number;
      readonly mix: readonly Share[];
    })
  /** Calls begin at a rate, whether earlier ones are answered or not. */
  | (JobBase & { readonly kind: 'open'; readonly ratePerSec: number; readonly mix: readonly Share[] })
  /** Puts at a rate, and watchers: all on the prefix, or each on a key of its own. */
  | (JobBase & {
      readonly kind: 'watch';
      readonly watchers: number;
      readonly on: 'prefix' | 'own-key';
      readonly ratePerSec: number;
      readonly valueBytes: number;
    })
  /** Grants leases, then each client sends a keep-alive when the last one is answered. */
  | (JobBase & {
      readonly kind: 'keep-alive';
      readonly clientsPerConnection: number;
      readonly leases: number;
    });

export interface JobResult extends Usage {
  /** Successful calls during the measurement, or received events for a watch job. */
  readonly completed: number;
  readonly failed: number;
  /** Status and message of the first failure, as reported to a regular client. */
  readonly firstFailure: string | undefined;
  /** Covers everything counted in `completed`. */
  readonly latency: Omit<LatencySummary, 'meanUs'>;
  /** Share of one core that the generator used. */
  readonly generatorBusy: number;
}

export type FromGenerator =
  | { readonly kind: 'ready' }
  | { readonly kind: 'measuring' }
  | { readonly kind: 'result'; readonly result: JobResult }
  | { readonly kind: 'error'; readonly message: string };
