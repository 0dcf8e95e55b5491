/** The loop of a worker: it takes items while handlers are free, and settles each when its handler ends. */
import * as v from 'valibot';
import { checkOptions, is, type Rules } from '../../base/check-options.ts';
import { localError } from '../../base/errors.ts';
import { printable } from '../../base/printable.ts';
import { throughOutages } from '../../base/waiting.ts';
import { TtlSec } from '../schemas.ts';
import { validate } from '../validation.ts';
import { checkDelay } from './delays.ts';
import { DEFAULT_TTL_SEC, type Delivery, type TakeOptions } from './take.ts';

/** What a handler gets. */
export interface Job extends Omit<Delivery, 'receipt'> {
  /** Aborted when the delivery turns out to be lost, and when `consume` is told to stop. */
  readonly signal: AbortSignal;
}

export interface ConsumeOptions {
  /** How many handlers may run at once. Default 1. */
  readonly concurrency?: number | undefined;
  /** An item becomes a dead letter after so many deliveries, which may be `Infinity`. Default 5. */
  readonly maxAttempts?: number | undefined;
  /**
   * The delay in ms after a failed attempt, as a number or as a function of the attempt. By default it is a
   * second at first, and doubles up to an hour.
   */
  readonly backoff?: number | ((attempt: number) => number) | undefined;
  /** How long the items of a worker that has died stay with it. Default 30. */
  readonly ttlSec?: number | undefined;
  /** Is told of each failure of a handler, and of each item that could not be settled. */
  readonly onError?: ((error: unknown, job: Job) => void) | undefined;
  /** Stops taking items. */
  readonly signal?: AbortSignal | undefined;
}

/** The methods of `Queue` that a worker calls. */
interface Source {
  takeMany(limit: number, options: TakeOptions): Promise<Delivery[]>;
  ackMany(receipts: readonly string[]): Promise<unknown>;
  release(receipt: string, options: { delayMs: number }): Promise<unknown>;
  bury(receipt: string, options: { reason: string }): Promise<unknown>;
  extend(receipt: string): Promise<boolean>;
}

const HOUR_MS = 3_600_000;
const RULES: Rules<ConsumeOptions> = {
  concurrency: is.number,
  maxAttempts: is.number,
  backoff: {
    expected: 'a number of milliseconds or a function',
    accepts: (value) => typeof value === 'function' || (Number.isFinite(value) && Number(value) >= 0),
  },
  ttlSec: is.number,
  onError: is.function,
  signal: is.signal,
};
const Numbers = v.object({
  concurrency: v.optional(v.pipe(v.number(), v.integer(), v.minValue(1)), 1),
  maxAttempts: v.optional(v.pipe(v.number(), v.minValue(1)), 5),
  ttlSec: v.optional(TtlSec, DEFAULT_TTL_SEC),
});

export async function consume(
  queue: Source,
  handler: (job: Job) => unknown,
  options: ConsumeOptions,
): Promise<void> {
  if (typeof handler !== 'function') throw localError('INVALID_ARGUMENT', 'the handler must be a function');
  return new Worker(queue, handler, checkOptions(options, RULES)).run();
}

class Worker {
  private readonly queue: Source;
  private readonly handler: (job: Job) => unknown;
  private readonly options: ConsumeOptions;
  private readonly numbers: v.InferOutput<typeof Numbers>;
  private readonly stopping = new AbortController();
  /** The jobs that are not settled yet, by what aborts each. */
  private readonly running = new Map<AbortController, Promise<void>>();
  private onSettled = (): void => {};
  /** The receipts for the next write, which starts when the one before it has ended. */
  private readonly toAck: string[] = [];
  private lastAck: Promise<unknown> = Promise.resolve();
  /** What `onError` or `backoff` has thrown, or why no more items can be taken. */
  private failure: { readonly error: unknown } | undefined;

  constructor(queue: Source, handler: (job: Job) => unknown, options: ConsumeOptions) {
    this.queue = queue;
    this.handler = handler;
    this.options = options;
    this.numbers = validate(Numbers, options);
  }

  async run(): Promise<void> {
    const { concurrency, ttlSec } = this.numbers;
    const { signal } = this.stopping;
    const stop = (): void => this.stop();
    this.options.signal?.addEventListener('abort', stop);
    if (this.options.signal?.aborted) stop();
    try {
      while (!signal.aborted) {
        const free = concurrency - this.running.size;
        if (free > 0)
          for (const each of await this.queue.takeMany(free, { ttlSec, signal })) this.start(each);
        else await new Promise<void>((resolve) => (this.onSettled = resolve));
      }
    } catch (error) {
      if (!signal.aborted) this.stop({ error });
    }
    this.options.signal?.removeEventListener('abort', stop);
    await Promise.all(this.running.values());
    if (this.failure !== undefined) throw this.failure.error;
  }

  private stop(failure?: { readonly error: unknown }): void {
    this.failure ??= failure;
    this.stopping.abort();
    for (const aborter of this.running.keys()) aborter.abort();
  }

  private start({ receipt, ...delivery }: Delivery): void {
    const aborter = new AbortController();
    if (this.stopping.signal.aborted) aborter.abort();
    const job = printable({ ...delivery, signal: aborter.signal }, ['id', 'value', 'attempt', 'token']);
    const extending = this.keepExtending(receipt, aborter);
    const settled = this.work(job, receipt)
      .catch((error: unknown) => this.stop({ error }))
      .finally(() => {
        clearInterval(extending);
        this.running.delete(aborter);
        this.onSettled();
      });
    this.running.set(aborter, settled);
  }

  private async work(job: Job, receipt: string): Promise<void> {
    const { onError } = this.options;
    const settle = await this.handle(job, receipt);
    // A repetition is safe, because a receipt works once. If this fails, the item is delivered again.
    await throughOutages(settle, { signal: this.stopping.signal }).catch((error) => onError?.(error, job));
  }

  /** @returns what ends the delivery */
  private async handle(job: Job, receipt: string): Promise<() => Promise<unknown>> {
    const { queue, handler } = this;
    const { attempt } = job;
    const { maxAttempts } = this.numbers;
    const { onError, backoff = Math.min(1_000 * 2 ** (attempt - 1), HOUR_MS) } = this.options;
    // This catches an item that kills its workers, or makes them hang.
    if (attempt > maxAttempts)
      return () => queue.bury(receipt, { reason: 'its last attempt did not finish' });
    try {
      await handler(job);
      return () => this.ack(receipt);
    } catch (error) {
      // The handler has probably obeyed its signal, so another worker may go on at once.
      if (this.stopping.signal.aborted) return () => queue.release(receipt, { delayMs: 0 });
      onError?.(error, job);
      const reason = error instanceof Error ? error.message : String(error);
      if (attempt >= maxAttempts) return () => queue.bury(receipt, { reason });
      const delayMs = checkDelay(typeof backoff === 'number' ? backoff : backoff(attempt));
      return () => queue.release(receipt, { delayMs });
    }
  }

  private ack(receipt: string): Promise<unknown> {
    if (this.toAck.push(receipt) === 1) {
      const write = (): Promise<unknown> => this.queue.ackMany(this.toAck.splice(0));
      this.lastAck = this.lastAck.then(write, write);
    }
    return this.lastAck;
  }

  private keepExtending(receipt: string, aborter: AbortController): ReturnType<typeof setInterval> {
    const ttlMs = 1000 * this.numbers.ttlSec;
    let extendedMs = performance.now();
    const extend = async (): Promise<void> => {
      const nowMs = performance.now();
      if (nowMs - extendedMs >= ttlMs) aborter.abort();
      // After an error, the next extension may still come in time.
      const isExtended = await this.queue.extend(receipt).catch(() => null);
      if (isExtended === false) aborter.abort();
      else if (isExtended) extendedMs = Math.max(extendedMs, nowMs);
    };
    return setInterval(extend, Math.min(ttlMs / 3, HOUR_MS));
  }
}
