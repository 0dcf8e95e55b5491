/**
 * A fair work queue with at-least-once delivery. Its keys, below `/quorate/queues/NAME/`:
 *
 *     sequence        written once per push; the revision of that write is the item's id
 *     items/ID        the value, until it is acknowledged
 *     claims/ID       exists while the item is delivered, attached to the delivery's own lease
 *     attempts/ID     its version counts the deliveries
 *     waiters/LEASE   one per waiting consumer, ordered by create revision
 *
 * An item never moves, so no failure can lose it; redelivery is just the expiry of a claim. The n-th waiter
 * takes the n-th unclaimed item, so waiters do not compete, and a dead one delays only a single item.
 */
import type { Bytes } from '../bytes.ts';
import { checkOptions, is } from '../check-options.ts';
import { localError } from '../errors.ts';
import { type CallOptions, callOptions } from '../options.ts';
import { printable } from '../printable.ts';
import { prefix } from '../range.ts';
import { compare, type Op, op } from '../txn.ts';
import { hasCode, throwIfAborted } from '../waiting.ts';
import {
  countRead,
  discard,
  keysRead,
  type RecipeClient,
  renew,
  WAIT_RULES,
  Wait,
  type WaitOptions,
} from './client.ts';
import { Name, TtlSec } from './schemas.ts';
import { validate } from './validation.ts';

export interface Delivery {
  readonly id: string;
  readonly value: Uint8Array;
  /** 1 for the first delivery of the item. */
  readonly attempt: number;
  /** A fencing token: greater for every later delivery. */
  readonly token: number;
  /** Identifies this delivery to `ack`, `release` and `extend`. */
  readonly receipt: string;
}

export interface TakeOptions extends WaitOptions {
  /** The time to acknowledge or extend the delivery before the item is delivered again. Default 30. */
  readonly ttlSec?: number | undefined;
}

/** Each queue has a folder of keys below this prefix. */
export const QUEUES_PREFIX = '/quorate/queues/';

const DEFAULT_TTL_SEC = 30;
/** Covers about three rechecks of `Wait`, each of which renews the lease. */
const WAITER_TTL_SEC = 10;
/** Each waiter reads only so many of the line, unless more items are ready. */
const HEAD_OF_LINE = 16;
const ID_DIGITS = 16;
const RECEIPT = /^(\d{16})-([1-9]\d{0,15})$/;

/** A fair work queue that delivers each item at least once. */
export class Queue {
  private readonly client: RecipeClient;
  private readonly root: string;

  constructor(client: RecipeClient, name: string) {
    this.client = client;
    this.root = `${QUEUES_PREFIX}${validate(Name, name)}/`;
  }

  /** @returns the item's id, which is greater than that of every push that finished before this one began */
  async push(value: Bytes, options: CallOptions = {}): Promise<string> {
    callOptions(options);
    const { header } = await this.client.kv.put(`${this.root}sequence`, '', options);
    const id = String(header.revision).padStart(ID_DIGITS, '0');
    await this.client.kv.put(this.key('items', id), value, options);
    return id;
  }

  /** @returns the oldest item that no earlier consumer is waiting for, or null if the time ran out */
  async take(options: TakeOptions = {}): Promise<Delivery | null> {
    const { client } = this;
    checkOptions(options, { ttlSec: is.number, ...WAIT_RULES });
    const ttlSec = validate(TtlSec, options.ttlSec ?? DEFAULT_TTL_SEC);
    const wait = new Wait(client, options);
    let waiter = 0n;
    let isInLine = false;
    /** @returns undefined if it is to be called again */
    const step = async (): Promise<Delivery | null | undefined> => {
      const { id, revision } = await wait.read(() => this.findItem(waiter));
      const delivery = id === undefined ? null : await this.claim(id, ttlSec, waiter, options);
      if (delivery !== null) {
        // The delivery's time is running, and the claim has already removed the waiter's key.
        if (waiter !== 0n) void discard(client, waiter);
        waiter = 0n;
        return delivery;
      }
      if (id === undefined && wait.isOver) return null;
      if (waiter === 0n || !(await renew(client, waiter))) {
        waiter = (await client.lease.grant(WAITER_TTL_SEC)).id;
        isInLine = false;
      }
      if (isInLine) await wait.forChange(prefix(this.root), revision);
      else await client.kv.put(this.key('waiters', waiter), '', { lease: waiter });
      isInLine = true;
      return undefined;
    };
    try {
      for (;;) {
        const result = await wait.persist(step).catch((error: unknown) => {
          // An outage can last from the grant of a lease to beyond its end.
          if (!hasCode(error, 'LEASE_NOT_FOUND')) throw error;
        });
        if (result !== undefined) return result;
      }
    } finally {
      if (waiter !== 0n) await discard(client, waiter);
    }
  }

  /** Removes the item for good. @returns false, without effect, if the delivery has already ended */
  async ack(receipt: string): Promise<boolean> {
    const { id } = parseReceipt(receipt);
    return this.endDelivery(receipt, op.delete(this.key('items', id)), op.delete(this.key('attempts', id)));
  }

  /** Returns the item to its old position. @returns false if the delivery has already ended */
  release(receipt: string): Promise<boolean> {
    return this.endDelivery(receipt);
  }

  /** Restarts the delivery's TTL. @returns false if the delivery has already ended */
  async extend(receipt: string): Promise<boolean> {
    const { id, token } = parseReceipt(receipt);
    const claim = await this.client.kv.get(this.key('claims', id));
    return claim?.createRevision === token && renew(this.client, claim.lease);
  }

  /** Counts the items that are ready and delivered, and the consumers that are waiting. */
  async stats(): Promise<{ ready: number; delivered: number; waiting: number }> {
    const counts = (['items', 'claims', 'waiters'] as const).map((kind) =>
      op.get(prefix(this.key(kind)), { countOnly: true }),
    );
    const result = await this.client.kv
      .txn()
      .do(...counts)
      .commit();
    const delivered = countRead(result, 1);
    return { ready: countRead(result, 0) - delivered, delivered, waiting: countRead(result, 2) };
  }

  /** The item that is due to `waiter`. A consumer that is not in line yet comes after all who are. */
  private async findItem(
    waiter: bigint,
    limit = HEAD_OF_LINE,
  ): Promise<{ id: string | undefined; revision: number }> {
    const { kv } = this.client;
    const state = await kv
      .txn()
      .do(
        op.get(prefix(this.key('waiters')), { sortBy: 'create', order: 'ascend', limit }),
        op.get(prefix(this.key('claims')), { keysOnly: true }),
        op.get(prefix(this.key('items')), { countOnly: true }),
      )
      .commit();
    const waiters = keysRead(state, 0);
    const position = waiters.findIndex(({ lease }) => lease === waiter);
    const ahead = position < 0 ? waiters.length : position;
    const claims = new Set(keysRead(state, 1).map(({ name }) => name));
    const { revision } = state.header;
    if (position < 0 && countRead(state, 0) > waiters.length) {
      const ready = countRead(state, 2) - claims.size;
      return ready > limit ? this.findItem(waiter, 2 * ready) : { id: undefined, revision };
    }
    const items = this.key('items');
    const { kvs } = await kv.range(prefix(items), { keysOnly: true, limit: claims.size + ahead + 1 });
    const ids = kvs.map(({ name }) => name.slice(items.length));
    if (!ids.every((id) => RECEIPT.test(`${id}-1`)))
      throw localError('INVALID_ARGUMENT', `${items} holds a key that is not a queue item`);
    const unclaimed = ids.filter((id) => !claims.has(this.key('claims', id)));
    return { id: unclaimed[ahead], revision };
  }

  /** @returns null if another consumer was faster */
  private async claim(
    id: string,
    ttlSec: number,
    waiter: bigint,
    { signal }: TakeOptions,
  ): Promise<Delivery | null> {
    const { client } = this;
    const [item, claim, attempts] = [this.key('items', id), this.key('claims', id), this.key('attempts', id)];
    const lease = (await client.lease.grant(ttlSec)).id;
    let delivery: Delivery | null = null;
    try {
      // Nobody would get the receipt, and the item would stay hidden for its TTL.
      throwIfAborted(signal);
      const result = await client.kv
        .txn()
        .if(compare.version(item, '>', 0), compare.version(claim, '=', 0))
        .do(op.get(item), op.get(attempts))
        .do(op.put(claim, '', { lease }), op.put(attempts, ''), op.delete(this.key('waiters', waiter)))
        .commit();
      const found = result.succeeded ? keysRead(result, 0)[0] : undefined;
      if (found === undefined) return null;
      const token = result.header.revision;
      const attempt = (keysRead(result, 1)[0]?.version ?? 0) + 1;
      delivery = printable({ id, value: found.value, attempt, token, receipt: `${id}-${token}` });
      return delivery;
    } finally {
      // This also undoes a claim whose response was lost.
      if (delivery === null) await discard(client, lease);
    }
  }

  private async endDelivery(receipt: string, ...ops: Op[]): Promise<boolean> {
    const { id, token } = parseReceipt(receipt);
    const claim = this.key('claims', id);
    const result = await this.client.kv
      .txn()
      .if(compare.createRevision(claim, '=', token))
      .do(op.get(claim), op.delete(claim), ...ops)
      .commit();
    if (!result.succeeded) return false;
    for (const { lease } of keysRead(result, 0)) await discard(this.client, lease);
    return true;
  }

  private key(kind: 'items' | 'claims' | 'attempts' | 'waiters', id: string | bigint = ''): string {
    return `${this.root}${kind}/${id}`;
  }
}

/** The token is never 0, which would compare equal to a claim that does not exist. */
function parseReceipt(receipt: string): { id: string; token: number } {
  const [, id, token] = RECEIPT.exec(receipt) ?? [];
  if (id === undefined) throw localError('INVALID_ARGUMENT', 'the receipt is malformed');
  return { id, token: Number(token) };
}
