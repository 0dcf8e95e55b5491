/** Lets the pushes that a program makes at the same moment share one write. */
import type { Init, QueuePush } from '@quorate/proto';
import { ClientError, forCaller } from '../../base/errors.ts';
import { isOutage } from '../../base/waiting.ts';
import type { StepRunner } from './run-step.ts';

export type Push = Init<QueuePush> & { readonly value: Uint8Array };

interface Pending extends PromiseWithResolvers<string> {
  readonly push: Push;
}

/** So many fit into one of etcd's transactions, whatever their options. */
const MAX_PUSHES = 24;
/** A request of this size still goes through the pipeline. */
const MAX_BYTES = 14 * 1024;

export class PushBatcher {
  private readonly steps: StepRunner;
  private batch: Pending[] = [];
  private bytes = 0;

  constructor(steps: StepRunner) {
    this.steps = steps;
  }

  /** @returns the item's id */
  add(push: Push): Promise<string> {
    const pending = { push, ...Promise.withResolvers<string>() };
    if (this.batch.length === MAX_PUSHES || this.bytes + push.value.length > MAX_BYTES) this.flush();
    if (this.batch.push(pending) === 1) queueMicrotask(() => this.flush());
    this.bytes += push.value.length;
    return pending.promise;
  }

  private flush(): void {
    if (this.batch.length > 0) void this.send(this.batch);
    this.batch = [];
    this.bytes = 0;
  }

  private async send(batch: readonly Pending[]): Promise<void> {
    try {
      const { ids } = await this.steps.run({ pushes: batch.map(({ push }) => push) });
      for (const [at, { resolve }] of batch.entries()) resolve(ids[at]!);
    } catch (error) {
      const isKnown = error instanceof ClientError;
      // A quota may have room for some of them.
      if (batch.length > 1 && isKnown && !error.outcomeUnknown && !isOutage(error))
        for (const each of batch) void this.send([each]);
      else for (const { reject } of batch) reject(isKnown ? forCaller(error) : error);
    }
  }
}
