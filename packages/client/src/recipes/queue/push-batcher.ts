/** Lets the pushes that a program makes at the same moment share one write. */
import type { StepResult } from '@quorate/procedures';
import { ClientError, forCaller } from '../../base/errors.ts';
import { tracedBatch } from '../../base/tracer.ts';
import { isOutage } from '../../base/waiting.ts';
import type { Push, StepRunner } from './run-step.ts';

interface Pending extends PromiseWithResolvers<string | null> {
  readonly push: Push;
}

/** So many fit into one of etcd's transactions, unless they have a delay and a priority. */
const MAX_PUSHES = 24;
/** A request of this size still goes through the pipeline. */
const MAX_BYTES = 14 * 1024;

/** The ids of a step's pushes, with null for each that was known. */
export function newIdsOf({ ids, known }: Pick<StepResult, 'ids' | 'known'>): (string | null)[] {
  const newIds: (string | null)[] = [...ids];
  for (const at of known) newIds[at] = null;
  return newIds;
}

export class PushBatcher {
  readonly #steps: StepRunner;
  #batch: Pending[] = [];
  #bytes = 0;

  constructor(steps: StepRunner) {
    this.#steps = steps;
  }

  /** @returns the item's id, or null if that was known */
  add(push: Push): Promise<string | null> {
    const pending = { push, ...Promise.withResolvers<string | null>() };
    if (this.#batch.length === MAX_PUSHES || this.#bytes + push.value.length > MAX_BYTES) this.#flush();
    if (this.#batch.push(pending) === 1) void Promise.resolve().then(() => this.#flush());
    this.#bytes += push.value.length;
    return pending.promise;
  }

  #flush(): void {
    if (this.#batch.length > 0) void this.#send(this.#batch);
    this.#batch = [];
    this.#bytes = 0;
  }

  async #send(batch: readonly Pending[]): Promise<void> {
    try {
      const steps = this.#steps;
      const pushes = batch.map(({ push }) => push);
      const ids = newIdsOf(await tracedBatch(steps.tracer, pushes, () => steps.run({ pushes })));
      for (const [at, { resolve }] of batch.entries()) resolve(ids[at] ?? null);
    } catch (error) {
      const isKnown = error instanceof ClientError;
      // A quota may have room for some of them.
      if (batch.length > 1 && isKnown && !error.outcomeUnknown && !isOutage(error))
        for (const each of batch) void this.#send([each]);
      else for (const { reject } of batch) reject(isKnown ? forCaller(error) : error);
    }
  }
}
