/** A fair work queue with at-least-once delivery. `@quorate/procedures` has its keys and steps. */

import {
  isName,
  isOwnId,
  MAX_GROUP_CONCURRENCY,
  MAX_PRIORITY,
  MAX_PUSHES,
  readGroups,
} from '@quorate/procedures';
import { QueueSettlement_Fate as Fate } from '@quorate/proto';
import { type Bytes, copyBytes } from '../../base/bytes.ts';
import { checkOptions, is, type Rule } from '../../base/check-options.ts';
import { localError } from '../../base/errors.ts';
import { CALL_RULES, type CallOptions } from '../../base/options.ts';
import { printable } from '../../base/printable.ts';
import { traced } from '../../base/tracer.ts';
import type { Transaction } from '../../data/transact.ts';
import { type CollectionOptions, FORMAT_RULES, ValueFormat } from '../../data/value-format.ts';
import type { Txn } from '../../kv/txn.ts';
import { discard, type RecipeClient, renew, WAIT_RULES, type WaitOptions } from '../client.ts';
import { report } from '../report.ts';
import {
  type AckOptions,
  type ConsumeOptions,
  DEFAULT_RETRIES,
  DEFAULT_TTL_SEC,
  DELAY_RULES,
  type DelayOptions,
  delayOf,
  type Job,
  settingsOf,
  TTL_RULE,
} from './consume.ts';
import { type QueueStats, readOldestAgeMs, readStats } from './counts.ts';
import {
  checkJobId,
  type DeadLetter,
  type DeadLetterOptions,
  endDeadLetter,
  listDeadLetters,
} from './dead-letters.ts';
import { awaitOutcome, encodeResult, getStatus, type JobStatus } from './outcomes.ts';
import { newIdsOf, PushBatcher } from './push-batcher.ts';
import { formatReceipt, parseReceipt, type Receipt } from './receipts.ts';
import { afterFailure, burial, subjectOf, type Verdict } from './run-job.ts';
import { type Claimed, type OpenTransaction, StepRunner } from './run-step.ts';
import { take } from './take.ts';
import { Worker } from './worker.ts';

export interface QueueOptions<Value = Uint8Array, Input = Value> extends CollectionOptions<Value, Input> {
  /** Stores what a handler returns, for `outcome`, if its job has an id of your own. Default false. */
  readonly results?: boolean | undefined;
}

export interface PushOptions extends DelayOptions, CallOptions {
  /**
   * An id of your own, of up to 256 characters. The push has no effect if the queue has an item with this id,
   * or had one within the last hour. So it can be repeated after an error.
   */
  readonly id?: string | undefined;
  /**
   * The jobs of a group start in the order of their pushes, each when the one before it is done or dead.
   * Groups take turns. The name has up to 256 characters.
   */
  readonly group?: string | undefined;
  /**
   * Lets this job start while fewer than so many of its group have started and not ended. From 1, the
   * default, to 100.
   */
  readonly groupConcurrency?: number | undefined;
  /** From 0, the default, to 9. A higher one goes first, but never before an older job of its group. */
  readonly priority?: number | undefined;
  /**
   * Makes the item a write of this transaction, so that it exists only if that commits. It is the argument of
   * a function of `transact`, or a `kv.txn()` that has not been sent, whose `do` branch gets the write.
   */
  readonly transaction?: Transaction | Txn | undefined;
}

export interface PushManyOptions extends Omit<PushOptions, 'id'> {
  /** One for each value. See `PushOptions.id`. */
  readonly ids?: readonly string[] | undefined;
}

export interface TakeOptions extends WaitOptions {
  /** The time to acknowledge or extend the delivery before the item is delivered again. Default 30. */
  readonly ttlSec?: number | undefined;
}

export interface Delivery<Value = Uint8Array> extends Pick<Job<Value>, 'id' | 'value' | 'attempt' | 'token'> {
  readonly group?: string;
  /** Identifies this delivery to `ack`, `release`, `bury` and `extend`. */
  readonly receipt: string;
}

/** A group that has jobs. */
export interface GroupStatus {
  readonly name: string;
  /** All that have not ended. */
  readonly jobs: number;
  readonly running: number;
  /** Those that hold the group while they wait for their time, as for a retry. */
  readonly delayed: number;
}

export interface GroupsOptions {
  /** Begins after the group with this name. */
  readonly after?: string | undefined;
  /** From 1 to 1,000. Default 100. */
  readonly limit?: number | undefined;
}

/** So many always fit into one of etcd's transactions. */
const MAX_TAKEN_BY_HAND = 40;
const TRANSACTION_RULES = {
  transaction: {
    expected: 'a transaction',
    accepts: (value: unknown) => typeof (value as OpenTransaction | null)?.append === 'function',
  },
};
const ACK_RULES = { result: is.anything, ...TRANSACTION_RULES };
const GROUP: Rule = {
  expected: 'a string of 1 to 256 characters',
  accepts: (value) => typeof value === 'string' && isName(value),
};
const SHARED_RULES = {
  ...DELAY_RULES,
  group: GROUP,
  groupConcurrency: is.wholeNumber(1, MAX_GROUP_CONCURRENCY),
  priority: is.wholeNumber(0, MAX_PRIORITY),
  ...TRANSACTION_RULES,
  ...CALL_RULES,
};
const PUSH_RULES = { id: is.string, ...SHARED_RULES };
const PUSH_MANY_RULES = { ids: is.strings, ...SHARED_RULES };

/**
 * A fair work queue that delivers each item at least once. Its values are bytes, unless it has a `schema` or
 * a `codec`, which work as those of a collection do.
 */
export class Queue<Value = Uint8Array, Input = Uint8Array extends Value ? Bytes : Value> {
  readonly name: string;
  readonly #steps: StepRunner;
  readonly #storesResults: boolean;
  readonly #batcher: PushBatcher;
  readonly #format: ValueFormat<Value, Input> | null;

  constructor(client: RecipeClient, name: string, options: QueueOptions<Value, Input> = {}) {
    const {
      schema,
      codec,
      results = false,
    } = checkOptions(options, { results: is.boolean, ...FORMAT_RULES });
    this.name = name;
    this.#storesResults = results;
    this.#steps = new StepRunner(client, name);
    this.#batcher = new PushBatcher(this.#steps);
    this.#format = (schema ?? codec) === undefined ? null : new ValueFormat(options);
  }

  /**
   * @returns the item's id, which sorts after that of every push that finished before this one began
   */
  push(value: Input, options?: PushOptions & { readonly id?: undefined }): Promise<string>;
  /** @returns the `id` that you gave, or null if the queue knew it, so that the push had no effect */
  push(value: Input, options?: PushOptions): Promise<string | null>;
  async push(value: Input, options: PushOptions = {}): Promise<string | null> {
    const { id, ...others } = checkOptions(options, PUSH_RULES);
    return (await this.#pushAll([value], id === undefined ? undefined : [id], others))[0] ?? null;
  }

  /** Pushes up to 1,000 values in their order with one write, so that either all arrive or none. */
  pushMany(
    values: readonly Input[],
    options?: PushManyOptions & { readonly ids?: undefined },
  ): Promise<string[]>;
  /** @returns the `ids` that you gave, with null for each that the queue knew */
  pushMany(values: readonly Input[], options?: PushManyOptions): Promise<(string | null)[]>;
  async pushMany(values: readonly Input[], options: PushManyOptions = {}): Promise<(string | null)[]> {
    const { ids, ...others } = checkOptions(options, PUSH_MANY_RULES);
    if (!Array.isArray(values) || values.length > MAX_PUSHES)
      throw localError('INVALID_ARGUMENT', `expected an array of at most ${MAX_PUSHES} values`);
    if (ids !== undefined && ids.length !== values.length)
      throw localError('INVALID_ARGUMENT', 'ids: expected one for each value');
    return values.length === 0 ? [] : this.#pushAll(values, ids, others);
  }

  /**
   * Runs `handler` for each item, through any outage, and extends the delivery meanwhile. The item is
   * acknowledged when the handler returns. If it throws, the item is tried again later, and in the end
   * becomes a dead letter.
   * @returns once the signal has been aborted and the running handlers have ended
   */
  async consume(handler: (job: Job<Value>) => unknown, options: ConsumeOptions<Value> = {}): Promise<void> {
    if (typeof handler !== 'function') throw localError('INVALID_ARGUMENT', 'the handler must be a function');
    const format = this.#format;
    return new Worker<Value>({
      steps: this.#steps,
      storesResults: this.#storesResults,
      settings: settingsOf(options),
      handle: handler,
      parse: format && ((id, bytes) => format.parse(id, bytes)),
      ack: (claimed, ackOptions) => this.#ackIn(claimed, ackOptions),
    }).run();
  }

  /** @returns the oldest item that no earlier consumer is waiting for, or null if the time ran out */
  async take(options: TakeOptions = {}): Promise<Delivery<Value> | null> {
    return (await this.takeMany(1, options))[0] ?? null;
  }

  /**
   * Like `take`, but it returns all ready items up to `limit`, and never more than 40. They share one TTL,
   * which `extend` restarts for all of them.
   */
  async takeMany(limit: number, options: TakeOptions = {}): Promise<Delivery<Value>[]> {
    if (!(Number.isInteger(limit) && limit > 0))
      throw localError('INVALID_ARGUMENT', 'the limit must be a whole number above 0');
    const { ttlSec = DEFAULT_TTL_SEC, ...waiting } = checkOptions(options, {
      ttlSec: TTL_RULE,
      ...WAIT_RULES,
    });
    const { clock } = this.#steps;
    const deadlineMs = clock.monotonicMs() + (waiting.waitMs ?? Number.POSITIVE_INFINITY);
    for (;;) {
      const wait = { ...waiting, waitMs: deadlineMs - clock.monotonicMs() };
      const jobs = await take(this.#steps, Math.min(limit, MAX_TAKEN_BY_HAND), ttlSec, wait);
      const deliveries = (await Promise.all(jobs.map((job) => this.#deliver(job, jobs.length)))).flat();
      if (deliveries.length > 0 || jobs.length === 0) return deliveries;
    }
  }

  /**
   * Removes the item for good. With a `transaction`, that happens if and only if it commits, which it does
   * only while the delivery lasts.
   * @returns false, without effect, if the delivery has already ended
   * @throws ClientError DELIVERY_LOST in that case if it has a `transaction`, which must then not go on
   */
  async ack(receipt: string, options: Partial<AckOptions> = {}): Promise<boolean> {
    const { transaction, result } = checkOptions(options, ACK_RULES);
    if (transaction === undefined)
      return (
        await this.#settle([parseReceipt(receipt)], { fate: Fate.DONE, result: encodeResult(result) })
      )[0]!;
    await this.#ackIn(parseReceipt(receipt), { transaction, result });
    return true;
  }

  /** Like `ack` for each receipt, usually with one write. */
  async ackMany(receipts: readonly string[]): Promise<boolean[]> {
    if (!is.strings.accepts(receipts)) throw localError('INVALID_ARGUMENT', 'expected an array of receipts');
    return receipts.length === 0 ? [] : this.#settle(receipts.map(parseReceipt), { fate: Fate.DONE });
  }

  /**
   * Returns the item to its old position. During a delay, the items behind it are delivered.
   * @returns false if the delivery has already ended
   */
  async release(receipt: string, options: DelayOptions = {}): Promise<boolean> {
    const delayMs = delayOf(options);
    return (await this.#settle([parseReceipt(receipt)], { fate: Fate.RELEASED, delayMs }))[0]!;
  }

  /** Makes the item a dead letter. @returns false if the delivery has already ended */
  async bury(receipt: string, options: { readonly reason?: string | undefined } = {}): Promise<boolean> {
    const { reason = '' } = checkOptions(options, { reason: is.string });
    return (await this.#settle([parseReceipt(receipt)], burial(reason)))[0]!;
  }

  /** Restarts the delivery's TTL. @returns false if the delivery has already ended */
  async extend(receipt: string): Promise<boolean> {
    const { client, root } = this.#steps;
    const { position, token } = parseReceipt(receipt);
    const claim = await client.kv.get(`${root}claims/${position}`);
    return claim?.modRevision === token && renew(client, claim.lease);
  }

  /** One page of the dead letters, in the order of their pushes. Their values are bytes. */
  deadLetters(options: DeadLetterOptions = {}): Promise<DeadLetter[]> {
    return listDeadLetters(this.#steps, options);
  }

  /**
   * Puts a dead letter back at its old position, or at the front of its group. Its attempts count from 1
   * again.
   * @returns false if there is no such dead letter
   */
  revive(id: string): Promise<boolean> {
    return endDeadLetter(this.#steps, id, 'revive');
  }

  /** Deletes a dead letter. @returns false if there is no such dead letter */
  discard(id: string): Promise<boolean> {
    return endDeadLetter(this.#steps, id, 'discard');
  }

  /** Counts the items in each state, and the consumers that are waiting. */
  stats(): Promise<QueueStats> {
    return readStats(this.#steps);
  }

  /** The time since the push of the oldest item that has not ended: 0 if there is none, and null on etcd. */
  oldestAgeMs(): Promise<number | null> {
    return readOldestAgeMs(this.#steps);
  }

  /** One page of the groups that have items. */
  async groups(options: GroupsOptions = {}): Promise<GroupStatus[]> {
    const { after, limit = 100 } = checkOptions(options, { after: GROUP, limit: is.wholeNumber(1, 1_000) });
    return (await this.#steps.read(() => readGroups(after, limit))).found;
  }

  /**
   * Where a job stands. Its value is bytes.
   * @returns null if the queue does not know the id. Of the jobs that are done, it knows those with an id of
   *   your own, for an hour.
   */
  async get(id: string): Promise<JobStatus | null> {
    return getStatus(this.#steps, checkJobId(id));
  }

  /**
   * Like `get`, but it waits until the job is done or dead, or `waitMs` has passed.
   * @param id an id of your own
   */
  async outcome(id: string, options: WaitOptions = {}): Promise<JobStatus | null> {
    if (!isOwnId(checkJobId(id)))
      throw localError(
        'INVALID_ARGUMENT',
        'only a job that was pushed with an id of your own has an outcome',
      );
    return awaitOutcome(this.#steps, id, checkOptions(options, WAIT_RULES));
  }

  /** Removes a job, and forgets its id. @returns false if it is running, has ended or is unknown */
  async cancel(id: string): Promise<boolean> {
    return (await this.#steps.run({ cancel: checkJobId(id) })).isCancelled;
  }

  #pushAll(
    values: readonly Input[],
    ids: readonly string[] | undefined,
    { delayMs, group, groupConcurrency, priority, transaction, ...call }: Omit<PushOptions, 'id'>,
  ): Promise<(string | null)[]> {
    const steps = this.#steps;
    const format = this.#format;
    if (ids?.every(isOwnId) === false)
      throw localError(
        'INVALID_ARGUMENT',
        'an id has 1 to 256 characters, and is not of the form that the queue gives',
      );
    if (groupConcurrency !== undefined && group === undefined)
      throw localError('INVALID_ARGUMENT', 'the option "groupConcurrency" needs a "group"');
    return traced(
      steps.tracer,
      { kind: 'push', queue: this.name, count: values.length },
      async (traceparent) => {
        const encoded =
          format === null
            ? values.map((value) => copyBytes(value as Bytes))
            : await Promise.all(
                values.map(
                  async (value, at) => (await format.prepare(ids?.[at] ?? 'a new item', value)).bytes,
                ),
              );
        const pushes = encoded.map((value, at) => ({
          value,
          id: ids?.[at],
          delayMs,
          group,
          groupConcurrency,
          priority,
          traceparent,
        }));
        if (transaction !== undefined)
          return newIdsOf(await steps.runIn(transaction as OpenTransaction, { pushes }, call));
        // A signal or a timeout concerns one caller, so such a push shares its write with no other.
        if (pushes.length === 1 && Object.keys(call).length === 0)
          return [await this.#batcher.add(pushes[0]!)];
        return newIdsOf(await steps.run({ pushes }, call));
      },
    );
  }

  /**
   * @returns none if the value does not fit. That is a failed attempt, since another consumer may read it.
   */
  async #deliver(claimed: Claimed, count: number): Promise<Delivery<Value>[]> {
    const { id, position, group, token } = claimed;
    const [attempt, receipt] = [Number(claimed.attempt), { position, token, count }];
    try {
      const value =
        this.#format === null ? (claimed.value as Value) : await this.#format.parse(id, claimed.value);
      return [
        printable({ id, value, attempt, token, receipt: formatReceipt(receipt), ...(group && { group }) }),
      ];
    } catch (error) {
      await report(undefined, subjectOf(this.#steps, claimed), error, null);
      // If this fails, the item comes again after its TTL. The others of this take must not be lost with it.
      await this.#settle([receipt], afterFailure(DEFAULT_RETRIES, attempt, error)).catch(() => {});
      return [];
    }
  }

  async #ackIn({ position, token }: Pick<Receipt, 'position' | 'token'>, options: AckOptions): Promise<void> {
    const { transaction, result } = checkOptions(options ?? {}, ACK_RULES);
    if (transaction === undefined)
      throw localError('INVALID_ARGUMENT', 'the option "transaction" is required');
    const { leases } = await this.#steps.runIn(transaction as OpenTransaction, {
      settlements: [{ position, token, result: encodeResult(result) }],
    });
    if (leases[0] === 0n) throw localError('DELIVERY_LOST', 'the delivery has ended');
  }

  /** @returns for each receipt whether its delivery was still going on */
  async #settle(receipts: readonly Receipt[], verdict: Verdict): Promise<boolean[]> {
    const steps = this.#steps;
    const settlements = receipts.map(({ position, token }) => ({ position, token, ...verdict }));
    const { leases } = await steps.run({ settlements });
    // The deliveries of a take share a lease. If they do not all end here, it expires by itself.
    const revocations = [...Map.groupBy(receipts, (_, at) => leases[at]!)]
      .filter(([lease, ended]) => lease !== 0n && ended.length === ended[0]!.count)
      .map(([lease]) => discard(steps.client, lease));
    await Promise.all(revocations);
    return leases.map((lease) => lease !== 0n);
  }
}
