import { checkOptions, is, type Rule, type Rules } from '../../base/check-options.ts';
import { localError } from '../../base/errors.ts';
import type { Transaction } from '../../data/transact.ts';
import type { Txn } from '../../kv/txn.ts';
import { MAX_TTL_SEC } from '../schemas.ts';

/** What a handler gets. */
export interface Job<Value = Uint8Array> {
  /** The id that `push` has returned. */
  readonly id: string;
  readonly value: Value;
  readonly group: string | undefined;
  /** 1 for the first delivery of the item. One that a stop has ended does not count. */
  readonly attempt: number;
  /** A fencing token: greater for every later delivery of the item. */
  readonly token: number;
  /**
   * Tells the handler to give up. The `code` of its `reason` is DELIVERY_LOST if the item may be with another
   * worker, and CANCELLED if the worker was told to stop and `graceMs` is over.
   */
  readonly signal: AbortSignal;
  /** Aborted as soon as the worker is told to stop. The item is still this handler's. */
  readonly stopping: AbortSignal;
  /**
   * Removes the item if and only if the transaction commits, which it does only while this delivery lasts.
   * @throws ClientError DELIVERY_LOST
   */
  ack(options: AckOptions): Promise<void>;
  /** Makes the item a dead letter when the handler has ended, without a further attempt. */
  bury(reason?: string): void;
  /**
   * Makes this attempt a failed one when the handler has ended, without an error. The next comes after
   * `delayMs`, or else after the worker's `backoff`.
   */
  retry(options?: DelayOptions): void;
}

export interface DelayOptions {
  /** The item is not delivered before this time has passed. */
  readonly delayMs?: number | undefined;
}

export interface AckOptions {
  /** The argument of a function of `transact`, or a `kv.txn()` that has not been sent. */
  readonly transaction: Transaction | Txn;
  /**
   * What `Queue.outcome` tells of a job that has an id of your own. It is stored as JSON, of up to 16 KiB.
   */
  readonly result?: unknown;
}

export interface ConsumeOptions<Value = Uint8Array> {
  /** How many handlers may run at once. Default 1. */
  readonly concurrency?: number | undefined;
  /** An item becomes a dead letter after so many attempts, which may be `Infinity`. Default 5. */
  readonly maxAttempts?: number | undefined;
  /**
   * The delay in ms after a failed attempt, as a number or as a function of the attempt and its error. By
   * default it is a second at first, and doubles up to an hour.
   */
  readonly backoff?: number | ((attempt: number, error: unknown) => number) | undefined;
  /** How long the items of a worker that has died stay with it. Default 30. */
  readonly ttlSec?: number | undefined;
  /** How long running handlers may go on after the stop before their signals are aborted. Default 0. */
  readonly graceMs?: number | undefined;
  /**
   * Is told of each failed attempt, and of each item that could not be settled. Without it, they are printed.
   * If the stored value does not fit the schema, the job's `value` is its bytes.
   */
  readonly onError?: ((error: unknown, job: Job<Value>) => unknown) | undefined;
  /** Stops taking items. */
  readonly signal?: AbortSignal | undefined;
}

export interface Retries {
  readonly maxAttempts: number;
  delayMsAfter(attempt: number, error: unknown): number;
}

/** The options with their defaults. */
export interface WorkerSettings<Value> extends Retries, Pick<ConsumeOptions<Value>, 'onError' | 'signal'> {
  readonly concurrency: number;
  readonly ttlSec: number;
  readonly graceMs: number;
}

export const DEFAULT_TTL_SEC = 30;
const HOUR_MS = 3_600_000;
const MAX_DELAY_MS = 10 * 365 * 24 * HOUR_MS;
export const DEFAULT_RETRIES: Retries = {
  maxAttempts: 5,
  delayMsAfter: (attempt) => Math.min(1_000 * 2 ** (attempt - 1), HOUR_MS),
};

export const DELAY_RULES: Rules<DelayOptions> = { delayMs: is.within(0, MAX_DELAY_MS) };
export const TTL_RULE: Rule = is.wholeNumber(1, MAX_TTL_SEC);
const RULES: Rules<ConsumeOptions> = {
  concurrency: is.wholeNumber(1, Number.POSITIVE_INFINITY),
  maxAttempts: is.within(1, Number.POSITIVE_INFINITY),
  backoff: {
    expected: 'a number of milliseconds or a function',
    accepts: (value) => typeof value === 'function' || DELAY_RULES.delayMs.accepts(value),
  },
  ttlSec: TTL_RULE,
  graceMs: is.within(0, Number.POSITIVE_INFINITY),
  onError: is.function,
  signal: is.signal,
};

export function delayOf(options: DelayOptions): number | undefined {
  return checkOptions(options, DELAY_RULES).delayMs;
}

export function settingsOf<Value>(options: ConsumeOptions<Value>): WorkerSettings<Value> {
  const {
    onError,
    signal,
    concurrency = 1,
    ttlSec = DEFAULT_TTL_SEC,
    graceMs = 0,
  } = checkOptions(options, RULES);
  const { maxAttempts = DEFAULT_RETRIES.maxAttempts, backoff = DEFAULT_RETRIES.delayMsAfter } = options;
  const delayMsAfter = (attempt: number, error: unknown): number => {
    const delayMs = typeof backoff === 'number' ? backoff : backoff(attempt, error);
    if (DELAY_RULES.delayMs.accepts(delayMs)) return delayMs;
    throw localError('INVALID_ARGUMENT', `backoff must return ${DELAY_RULES.delayMs.expected}`);
  };
  return { concurrency, maxAttempts, ttlSec, graceMs, onError, signal, delayMsAfter };
}
