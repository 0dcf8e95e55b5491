/** A fair work queue with at-least-once delivery. Read `keys.ts` first, and then `take.ts`. */

import { type Bytes, concatBytes, copyBytes, toBytes } from '../../base/bytes.ts';
import { checkOptions, is } from '../../base/check-options.ts';
import { localError } from '../../base/errors.ts';
import { CALL_RULES, type CallOptions } from '../../base/options.ts';
import { prefix } from '../../base/range.ts';
import type { KeyValue } from '../../base/response.ts';
import type { Transaction } from '../../data/transact.ts';
import { absolute } from '../../kv/key-prefix.ts';
import { compare, type Op, op, type Txn } from '../../kv/txn.ts';
import { countRead, discard, keysRead, type RecipeClient, renew } from '../client.ts';
import { MAX_QUEUE_BATCH } from '../procedures.ts';
import { runInClient, runOnMember } from '../run-procedure.ts';
import { type ConsumeOptions, consume, type Job } from './consume.ts';
import {
  burial,
  type DeadLetter,
  type DeadLetterOptions,
  listDeadLetters,
  removeDeadLetter,
} from './dead-letters.ts';
import { checkDelay, delayedKey, dueRange } from './delays.ts';
import { padded, QueueKeys } from './keys.ts';
import { parseReceipt, type Receipt } from './receipts.ts';
import { type Delivery, Take, type TakeOptions } from './take.ts';

export interface DelayOptions {
  /**
   * The item is not delivered before this time has passed, by the clocks of this caller and the consumers.
   */
  readonly delayMs?: number | undefined;
}

export interface PushOptions extends DelayOptions, CallOptions {
  /**
   * Makes the item a write of this transaction, so that it exists only if that commits. It is the argument of
   * a function of `transact`, or a `kv.txn()` that has not been sent, whose `do` branch gets the write.
   */
  readonly transaction?: Transaction | Txn | undefined;
}

export interface QueueStats {
  readonly ready: number;
  readonly delivered: number;
  /** The consumers that wait for an item. */
  readonly waiting: number;
  /** The items that are not due yet. */
  readonly delayed: number;
  readonly dead: number;
}

const PUSH_RULES = {
  delayMs: is.number,
  transaction: {
    expected: 'a transaction',
    accepts: (value: unknown) => typeof (value as Txn | null)?.do === 'function',
  },
  ...CALL_RULES,
};

/** A fair work queue that delivers each item at least once. */
export class Queue {
  private readonly client: RecipeClient;
  private readonly keys: QueueKeys;

  constructor(client: RecipeClient, name: string) {
    this.client = client;
    this.keys = new QueueKeys(name);
  }

  /** @returns the item's id, which is greater than that of every push that finished before this one began */
  async push(value: Bytes, options: PushOptions = {}): Promise<string> {
    const { client, keys } = this;
    const { delayMs, transaction, ...call } = checkOptions(options, PUSH_RULES);
    const isDelayed = checkDelay(delayMs) > 0;
    const bytes = copyBytes(value);
    const id = padded((await client.kv.put(`${keys.root}sequence`, '', call)).header.revision);
    const key = isDelayed ? delayedKey(keys, id, delayMs!) : keys.of('items', id);
    if (transaction === undefined) await client.kv.put(key, bytes, call);
    else {
      // The transaction may belong to another namespace. `PUSH_RULES` has checked that it has this method.
      const wholeKey = concatBytes(client.keyPrefix ?? toBytes(''), toBytes(key));
      (transaction as Pick<Txn, 'do'>).do(absolute(op.put(wholeKey, bytes)));
    }
    return id;
  }

  /**
   * Runs `handler` for each item, through any outage, and extends the delivery meanwhile. The item is
   * acknowledged when the handler returns. If it throws, the item is tried again later, and in the end
   * becomes a dead letter.
   * @returns once the signal has been aborted and the running handlers have ended
   */
  consume(handler: (job: Job) => unknown, options: ConsumeOptions = {}): Promise<void> {
    return consume(this, handler, options);
  }

  /** @returns the oldest item that no earlier consumer is waiting for, or null if the time ran out */
  async take(options: TakeOptions = {}): Promise<Delivery | null> {
    return (await this.takeMany(1, options))[0] ?? null;
  }

  /**
   * Like `take`, but it returns all ready items up to `limit`, and never more than 40. They share one TTL,
   * which `extend` restarts for all of them.
   */
  async takeMany(limit: number, options: TakeOptions = {}): Promise<Delivery[]> {
    if (!(Number.isInteger(limit) && limit > 0))
      throw localError('INVALID_ARGUMENT', 'the limit must be a whole number above 0');
    return new Take(this.client, this.keys, limit, options).run();
  }

  /** Removes the item for good. @returns false, without effect, if the delivery has already ended */
  async ack(receipt: string): Promise<boolean> {
    return (await this.ackMany([receipt]))[0]!;
  }

  /** Like `ack` for each receipt, with one write for up to 40 of them. */
  async ackMany(receipts: readonly string[]): Promise<boolean[]> {
    if (!is.strings.accepts(receipts)) throw localError('INVALID_ARGUMENT', 'expected an array of receipts');
    const unique = [...new Set(receipts)];
    const parsed = unique.map(parseReceipt);
    const writes: Promise<boolean[]>[] = [];
    for (let at = 0; at < parsed.length; at += MAX_QUEUE_BATCH)
      writes.push(this.ackBatch(parsed.slice(at, at + MAX_QUEUE_BATCH)));
    const results = (await Promise.all(writes)).flat();
    const acked = new Set(unique.filter((_, at) => results[at]));
    // As with `ack`, a receipt that is given twice succeeds once.
    return receipts.map((receipt) => acked.delete(receipt));
  }

  /**
   * Returns the item to its old position. During a delay, the items behind it are delivered.
   * @returns false if the delivery has already ended
   */
  async release(receipt: string, options: DelayOptions = {}): Promise<boolean> {
    const delayMs = checkDelay(checkOptions(options, { delayMs: is.number }).delayMs);
    const parsed = parseReceipt(receipt);
    if (delayMs === 0) return this.endDelivery(parsed);
    return this.moveAside(parsed, ({ value }) => [op.put(delayedKey(this.keys, parsed.id, delayMs), value)]);
  }

  /** Makes the item a dead letter. @returns false if the delivery has already ended */
  async bury(receipt: string, options: { readonly reason?: string | undefined } = {}): Promise<boolean> {
    const { reason = '' } = checkOptions(options, { reason: is.string });
    const parsed = parseReceipt(receipt);
    const { id } = parsed;
    const counted = this.keys.of('attempts', id);
    const attempts = (await this.client.kv.get(counted))?.version ?? 0;
    return this.moveAside(parsed, ({ value }) => [
      op.delete(counted),
      ...burial(this.keys, { id, value, attempts, reason }),
    ]);
  }

  /** Restarts the delivery's TTL. @returns false if the delivery has already ended */
  async extend(receipt: string): Promise<boolean> {
    const { id, token } = parseReceipt(receipt);
    const claim = await this.client.kv.get(this.keys.of('claims', id));
    return claim?.createRevision === token && renew(this.client, claim.lease);
  }

  /** One page of the dead letters, in the order of their ids. */
  deadLetters(options: DeadLetterOptions = {}): Promise<DeadLetter[]> {
    return listDeadLetters(this.client, this.keys, options);
  }

  /**
   * Puts a dead letter back at its old position. Its attempts count from 1 again.
   * @returns false if there is no such dead letter
   */
  revive(id: string): Promise<boolean> {
    return removeDeadLetter(this.client, this.keys, id, 'revive');
  }

  /** Deletes a dead letter. @returns false if there is no such dead letter */
  discard(id: string): Promise<boolean> {
    return removeDeadLetter(this.client, this.keys, id, 'discard');
  }

  /** Counts the items in each state, and the consumers that are waiting. */
  async stats(): Promise<QueueStats> {
    const { keys } = this;
    const folders = (['items', 'claims', 'waiters', 'delayed', 'dead'] as const).map((each) => keys.of(each));
    const result = await this.client.kv
      .txn()
      .do(...[...folders.map(prefix), dueRange(keys)].map((range) => op.get(range, { countOnly: true })))
      .commit();
    const [delivered, due] = [countRead(result, 1), countRead(result, 5)];
    return {
      ready: countRead(result, 0) - delivered + due,
      delivered,
      waiting: countRead(result, 2),
      delayed: countRead(result, 3) - due,
      dead: countRead(result, 4),
    };
  }

  /** Ends a delivery, and replaces its item with the writes of `to`. */
  private async moveAside(receipt: Receipt, to: (item: KeyValue) => Op[]): Promise<boolean> {
    const item = await this.client.kv.get(this.keys.of('items', receipt.id));
    if (item === null) return false;
    return this.endDelivery(receipt, op.delete(item.key), ...to(item));
  }

  /** @returns false, without any of the writes, if the delivery has already ended */
  private async endDelivery({ id, token, count }: Receipt, ...writes: readonly Op[]): Promise<boolean> {
    const claim = this.keys.of('claims', id);
    const result = await this.client.kv
      .txn()
      .if(compare.createRevision(claim, '=', token))
      .do(op.get(claim), op.delete(claim), ...writes)
      .commit();
    if (result.succeeded && count === 1) await discard(this.client, keysRead(result, 0)[0]!.lease);
    return result.succeeded;
  }

  private async ackBatch(receipts: readonly Receipt[]): Promise<boolean[]> {
    const { client, keys } = this;
    const deliveries = receipts.map(({ id, token }) => ({
      id,
      token: BigInt(token),
      attempt: 0n,
      lease: 0n,
    }));
    const call = { key: keys.root, ack: { deliveries } };
    let outcome = await runOnMember(client, call);
    while (outcome === null) outcome = await runInClient(client, call, undefined);
    const byTake = Map.groupBy(outcome.deliveries!, ({ token }) => Number(token));
    // The deliveries of a take share a lease. If they do not all end here, it expires by itself.
    const revocations = [...byTake]
      .filter(([token, ended]) => ended.length === receipts.find((each) => each.token === token)!.count)
      .map(([, [first]]) => discard(client, first!.lease));
    await Promise.all(revocations);
    return receipts.map(({ id, token }) => byTake.get(token)?.some((ended) => ended.id === id) ?? false);
  }
}
