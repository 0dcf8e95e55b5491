/**
 * The leases of a worker. All its claims share one. If the answer to a take is lost, that lease may hold
 * claims that the worker does not know. So it is *retired*: it gets no more takes, its strays are given back,
 * and it is revoked once its jobs have ended.
 */

import type { Timer } from '../../base/clock.ts';
import { localError } from '../../base/errors.ts';
import { prefix } from '../../base/range.ts';
import { throughOutages } from '../../base/waiting.ts';
import { discard } from '../client.ts';
import { type JobRun, UNATTEMPTED } from './run-job.ts';
import type { StepRunner } from './run-step.ts';

/** A lease, with the jobs on it that are not settled yet. */
export interface Holding<Value> {
  /** 0 until a take has granted it, if the database is full. */
  lease: bigint;
  readonly askedMs: number;
  readonly runs: Set<JobRun<Value>>;
  /** Null unless the lease is being renewed. */
  renewal: Timer | null;
  /** Whether it may have claims that no handler has got. */
  mayHaveStrays: boolean;
}

export class Holdings<Value> {
  /** The lease for the next take. */
  current: Holding<Value> | null = null;
  readonly #retired = new Set<Holding<Value>>();
  readonly #steps: StepRunner;
  readonly #ttlSec: number;
  readonly #stopping: AbortSignal;
  readonly #addCleanUp: (cleanUp: Promise<unknown>) => void;

  constructor(
    steps: StepRunner,
    ttlSec: number,
    stopping: AbortSignal,
    addCleanUp: (cleanUp: Promise<unknown>) => void,
  ) {
    this.#steps = steps;
    this.#ttlSec = ttlSec;
    this.#stopping = stopping;
    this.#addCleanUp = addCleanUp;
  }

  /** Whether any job is not settled yet. */
  get hasRuns(): boolean {
    return this.#retired.size > 0 || Boolean(this.current?.runs.size);
  }

  async grant(): Promise<void> {
    const askedMs = this.#steps.clock.monotonicMs();
    const lease = await this.#steps.leaseForClaims(this.#ttlSec);
    this.current = { lease, askedMs, runs: new Set(), renewal: null, mayHaveStrays: false };
    if (lease !== 0n) this.keepAlive(this.current);
  }

  keepAlive(holding: Holding<Value>): void {
    holding.renewal = this.#steps.client.lease.keepGranted(holding.lease, this.#ttlSec, holding.askedMs, {
      onLost: () => {
        holding.renewal = null;
        const reason = localError(
          'DELIVERY_LOST',
          "the worker's lease has run out, so another may have the item",
        );
        for (const run of holding.runs) run.abort(reason);
        if (holding === this.current) this.retire(true);
      },
      onRenewed: () => {
        if (this.#retired.has(holding)) this.#addCleanUp(this.#returnStrays(holding));
      },
    });
  }

  retire(mayHaveStrays: boolean): void {
    if (this.current?.lease) this.#retired.add(Object.assign(this.current, { mayHaveStrays }));
    this.current = null;
    this.forget([]);
  }

  /** Drops jobs that are settled, and revokes the retired leases that have no others. */
  forget(ended: readonly { readonly run: JobRun<Value>; readonly holding: Holding<Value> }[]): void {
    for (const { run, holding } of ended) holding.runs.delete(run);
    for (const holding of this.#retired) {
      if (holding.runs.size > 0) continue;
      this.#retired.delete(holding);
      holding.renewal?.cancel();
      this.#addCleanUp(this.#returnStrays(holding).then(() => discard(this.#steps.client, holding.lease)));
    }
  }

  /** Releases the claims of a lease that no handler has got. If that fails, they end with the lease. */
  async #returnStrays({ lease, runs, mayHaveStrays }: Holding<Value>): Promise<void> {
    if (!mayHaveStrays) return;
    const steps = this.#steps;
    const folder = `${steps.root}claims/`;
    const known = new Set(Array.from(runs, ({ claimed }) => folder + claimed.position));
    const release = async (): Promise<void> => {
      const { kvs } = await steps.client.kv.range(prefix(folder));
      const settlements = kvs
        .filter((claim) => claim.lease === lease && !known.has(claim.name))
        .map(({ name, modRevision }) => ({
          position: name.slice(folder.length),
          token: modRevision,
          ...UNATTEMPTED,
        }));
      if (settlements.length > 0) await steps.run({ settlements });
    };
    await throughOutages(release, { signal: this.#stopping, clock: steps.clock }).catch(() => {});
  }
}
