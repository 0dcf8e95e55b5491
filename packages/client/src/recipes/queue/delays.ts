/** Delayed items wait in the order of their times. Consumers move those that are due back among the items. */
import * as v from 'valibot';
import { localError } from '../../base/errors.ts';
import { between, type KeyRange } from '../../base/range.ts';
import type { KeyValue } from '../../base/response.ts';
import { compare, op } from '../../kv/txn.ts';
import type { RecipeClient } from '../client.ts';
import { validate } from '../validation.ts';
import { padded, type QueueKeys } from './keys.ts';

const MAX_DELAY_MS = 10 * 365 * 24 * 3600 * 1000;
const Delay = v.object({ delayMs: v.pipe(v.number(), v.minValue(0), v.maxValue(MAX_DELAY_MS)) });
const DELAYED_NAME = /^(\d{16})-(\d{16})$/;
/** Their values are read in one response, and each may have over a megabyte. */
const MOVED_AT_ONCE = 25;

export function checkDelay(delayMs = 0): number {
  return validate(Delay, { delayMs }).delayMs;
}

export function delayedKey(keys: QueueKeys, id: string, delayMs: number): string {
  return keys.of('delayed', `${padded(Date.now() + Math.ceil(delayMs))}-${id}`);
}

export function dueRange(keys: QueueKeys): KeyRange {
  return between(keys.of('delayed'), keys.of('delayed', padded(Date.now() + 1)));
}

export function parseDelayed(keys: QueueKeys, { name }: KeyValue): { dueMs: number; id: string } {
  const folder = keys.of('delayed');
  const [, time, id] = DELAYED_NAME.exec(name.slice(folder.length)) ?? [];
  if (id === undefined)
    throw localError('INVALID_ARGUMENT', `${folder} holds a key that is not a queue item`);
  return { dueMs: Number(time), id };
}

/** Each has a transaction of its own, since a request may have room for no more than one value. */
export async function moveDueItems({ kv }: RecipeClient, keys: QueueKeys): Promise<void> {
  const { kvs } = await kv.range(dueRange(keys), { limit: MOVED_AT_ONCE });
  const moves = kvs.map(async (due) =>
    kv
      .txn()
      .if(compare.modRevision(due.key, '=', due.modRevision))
      .do(op.delete(due.key), op.put(keys.of('items', parseDelayed(keys, due).id), due.value))
      .commit(),
  );
  await Promise.all(moves);
}
