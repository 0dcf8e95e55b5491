/**
 * Waits for items and claims them. The n-th waiter is due the n-th unclaimed item, so one that has died keeps
 * only a single item from the others. Only the first waiter watches the items.
 */

import { checkOptions, is } from '../../base/check-options.ts';
import { printable } from '../../base/printable.ts';
import { between, prefix } from '../../base/range.ts';
import { hasCode, throwIfAborted } from '../../base/waiting.ts';
import { op } from '../../kv/txn.ts';
import {
  countRead,
  discard,
  keysRead,
  RECHECK_MS,
  type RecipeClient,
  WAIT_RULES,
  Wait,
  type WaitOptions,
} from '../client.ts';
import { Line, type Standing } from '../line.ts';
import { MAX_QUEUE_BATCH } from '../procedures.ts';
import { runInClient, runOnMember } from '../run-procedure.ts';
import { TtlSec } from '../schemas.ts';
import { validate } from '../validation.ts';
import { moveDueItems, parseDelayed } from './delays.ts';
import type { QueueKeys } from './keys.ts';
import { formatReceipt } from './receipts.ts';

export interface Delivery {
  readonly id: string;
  readonly value: Uint8Array;
  /** 1 for the first delivery of the item. */
  readonly attempt: number;
  /** A fencing token: greater for every later delivery of the item. */
  readonly token: number;
  /** Identifies this delivery to `ack`, `release`, `bury` and `extend`. */
  readonly receipt: string;
}

export interface TakeOptions extends WaitOptions {
  /** The time to acknowledge or extend the delivery before the item is delivered again. Default 30. */
  readonly ttlSec?: number | undefined;
}

interface QueueState extends Standing {
  readonly unclaimed: number;
  /** When the next delayed item is due. Infinity if there is none. */
  readonly dueMs: number;
}

export const DEFAULT_TTL_SEC = 30;
const WAITER_TTL_SEC = 10;
/**
 * A waiter far back in the line reads again less often, so that a long line costs little while it is idle.
 */
const RECHECK_MS_PER_WAITER = 100;
const MAX_RECHECK_MS = 30_000;

/** One call of `Queue.takeMany`. */
export class Take {
  private readonly client: RecipeClient;
  private readonly keys: QueueKeys;
  private readonly limit: number;
  private readonly ttlSec: number;
  private readonly signal: AbortSignal | undefined;
  private readonly wait: Wait;
  private readonly line: Line;

  constructor(client: RecipeClient, keys: QueueKeys, limit: number, options: TakeOptions) {
    checkOptions(options, { ttlSec: is.number, ...WAIT_RULES });
    this.client = client;
    this.keys = keys;
    this.limit = Math.min(limit, MAX_QUEUE_BATCH);
    this.ttlSec = validate(TtlSec, options.ttlSec ?? DEFAULT_TTL_SEC);
    this.signal = options.signal;
    this.wait = new Wait(client, options);
    this.line = new Line(client, keys.of('waiters'), WAITER_TTL_SEC);
  }

  async run(): Promise<Delivery[]> {
    let deliveries: Delivery[] | undefined;
    try {
      while (deliveries === undefined) {
        try {
          deliveries = await this.wait.persist(() => this.step());
        } catch (error) {
          // An outage can last from the grant of a lease to beyond its end.
          if (!hasCode(error, 'LEASE_NOT_FOUND')) throw error;
        }
      }
      return deliveries;
    } finally {
      const leaving = this.line.leave();
      // The time of a delivery is running, and its claim has already removed the waiter's key.
      if (!deliveries?.length) await leaving;
    }
  }

  /** @returns undefined if it is to be called again */
  private async step(): Promise<Delivery[] | undefined> {
    const { client, keys, line, wait } = this;
    let state = await this.read();
    if (state.dueMs <= Date.now()) {
      const refusal = await moveDueItems(client, keys).catch((error: unknown) => {
        if (!hasCode(error, 'QUOTA_EXCEEDED')) throw error;
        return error;
      });
      state = await this.read();
      // A full prefix refuses the move but not a claim, so that its ready items can still be worked off.
      if (refusal !== undefined && state.unclaimed <= state.ahead) throw refusal;
    }
    const { ahead, isInLine, unclaimed, dueMs } = state;
    if (unclaimed > ahead) {
      // After a burst of pushes, the waiters would otherwise wake one after the other.
      const left = Math.min(unclaimed - this.limit, MAX_QUEUE_BATCH);
      if (isInLine && ahead === 0 && left > 1) line.wakeNext(left).catch(() => {});
      const deliveries = await this.claim(isInLine ? line.place : '');
      if (deliveries.length > 0) return deliveries;
      // Another consumer was faster. The losers take turns, since their batches would overlap again.
      if (isInLine && ahead === 0) return undefined;
    } else if (dueMs <= Date.now()) return undefined;
    else if (wait.isOver) return [];
    await (isInLine ? this.waitInLine(state) : line.join(state));
    return undefined;
  }

  private waitInLine({ ahead, predecessor, revision, dueMs }: QueueState): Promise<void> {
    const { keys, wait } = this;
    if (predecessor !== null) {
      const recheckMs = Math.min(Math.max(RECHECK_MS, RECHECK_MS_PER_WAITER * ahead), MAX_RECHECK_MS);
      return wait.forChange(predecessor, revision, recheckMs);
    }
    // The range has `claims/`, `delayed/` and `items/`, but neither `sequence` nor the line.
    const changes = between(keys.of('claims'), prefix(keys.of('items')).end);
    return wait.forChange(changes, revision, Math.min(RECHECK_MS, dueMs - Date.now()));
  }

  private async read(): Promise<QueueState> {
    const { keys } = this;
    const { result, ...standing } = await this.wait.read(() =>
      this.line.read(
        op.get(prefix(keys.of('items')), { countOnly: true }),
        op.get(prefix(keys.of('claims')), { countOnly: true }),
        op.get(prefix(keys.of('delayed')), { limit: 1, keysOnly: true }),
      ),
    );
    const [delayed] = keysRead(result, 2);
    const dueMs = delayed === undefined ? Number.POSITIVE_INFINITY : parseDelayed(keys, delayed).dueMs;
    return { ...standing, unclaimed: countRead(result, 0) - countRead(result, 1), dueMs };
  }

  /** @returns none if other consumers were faster */
  private async claim(place: string): Promise<Delivery[]> {
    const { client, keys, limit, signal } = this;
    const lease = (await client.lease.grant(this.ttlSec)).id;
    const deliveries: Delivery[] = [];
    try {
      // Nobody would get the receipts, and the items would stay hidden for their TTL.
      throwIfAborted(signal);
      const call = { key: keys.root, claim: { limit, lease, place } };
      const outcome = (await runOnMember(client, call)) ?? (await runInClient(client, call, signal));
      if (!outcome?.deliveries?.length) return deliveries;
      const { deliveries: claimed, revision: token } = outcome;
      const values = await this.readValues(claimed.map(({ id }) => id));
      for (const { id, attempt } of claimed) {
        const value = values.get(keys.of('items', id));
        // It is gone only if this delivery has expired meanwhile.
        if (value === undefined) continue;
        const receipt = formatReceipt({ id, token, count: claimed.length });
        deliveries.push(printable({ id, value, attempt: Number(attempt), token, receipt }));
      }
      return deliveries;
    } finally {
      // This also undoes a claim whose response was lost.
      if (deliveries.length === 0) await discard(client, lease);
    }
  }

  /** Items that are claimed together are nearly always neighbours, so that one range has them all. */
  private async readValues(ids: readonly string[]): Promise<Map<string, Uint8Array>> {
    const { kv } = this.client;
    const names = ids.map((id) => this.keys.of('items', id));
    const { kvs } = await kv.range(between(names[0]!, `${names.at(-1)}\0`), { limit: ids.length });
    const values = new Map(kvs.map(({ name, value }) => [name, value]));
    const others = await Promise.all(names.filter((name) => !values.has(name)).map((name) => kv.get(name)));
    for (const other of others) if (other !== null) values.set(other.name, other.value);
    return values;
  }
}
