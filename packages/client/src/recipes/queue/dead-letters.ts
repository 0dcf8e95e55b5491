/**
 * Dead letters are items that consumers have given up on. They stay until somebody revives or discards them.
 */

import * as v from 'valibot';
import { checkOptions, is } from '../../base/check-options.ts';
import { printable } from '../../base/printable.ts';
import { between, prefix } from '../../base/range.ts';
import { compare, type Op, op } from '../../kv/txn.ts';
import type { RecipeClient } from '../client.ts';
import { QUEUE_ITEM_ID } from '../procedures.ts';
import { parseRecord, validate } from '../validation.ts';
import type { QueueKeys } from './keys.ts';

export interface DeadLetter {
  readonly id: string;
  readonly value: Uint8Array;
  /** How often it was delivered. */
  readonly attempts: number;
  /** What its last consumer gave as the reason, cut to 1,000 characters. */
  readonly reason: string;
  /** In ISO 8601, by that consumer's clock. */
  readonly buriedAt: string;
}

export interface DeadLetterOptions {
  /** Begins after the dead letter with this id. */
  readonly after?: string | undefined;
  /** From 1 to 1,000. Default 100. */
  readonly limit?: number | undefined;
}

const MAX_REASON_LENGTH = 1_000;
const Id = v.pipe(v.string(), v.regex(QUEUE_ITEM_ID, 'the id of an item has 16 digits'));
const Page = v.object({
  after: v.optional(Id),
  limit: v.optional(v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(1_000)), 100),
});
const Reason = v.object({ attempts: v.number(), reason: v.string(), buriedAt: v.string() });
const NO_REASON = { attempts: 0, reason: '', buriedAt: '' };

/** The writes that make a dead letter, for the transaction that deletes the item. */
export function burial(keys: QueueKeys, letter: Omit<DeadLetter, 'buriedAt'>): Op[] {
  const { id, value, attempts } = letter;
  const reason = letter.reason.slice(0, MAX_REASON_LENGTH).toWellFormed();
  const record = JSON.stringify({ attempts, reason, buriedAt: new Date().toISOString() });
  return [op.put(keys.of('dead', id), value), op.put(keys.of('reasons', id), record)];
}

export async function listDeadLetters(
  { kv }: RecipeClient,
  keys: QueueKeys,
  options: DeadLetterOptions,
): Promise<DeadLetter[]> {
  const { after, limit } = validate(Page, checkOptions(options, { after: is.string, limit: is.number }));
  const from = after === undefined ? '' : `${after}\0`;
  const page = (folder: 'dead' | 'reasons') => between(keys.of(folder, from), prefix(keys.of(folder)).end);
  const { kvs, header } = await kv.range(page('dead'), { limit });
  if (kvs.length === 0) return [];
  const records = await kv.range(page('reasons'), { limit, revision: header.revision });
  const reasons = new Map(records.kvs.map((record) => [record.name, record]));
  return kvs.map(({ name, value }) => {
    const id = name.slice(keys.of('dead').length);
    return printable({
      id,
      value,
      ...(parseRecord(Reason, reasons.get(keys.of('reasons', id))) ?? NO_REASON),
    });
  });
}

/** @returns false if there is no such dead letter */
export async function removeDeadLetter(
  { kv }: RecipeClient,
  keys: QueueKeys,
  id: string,
  fate: 'revive' | 'discard',
): Promise<boolean> {
  const dead = keys.of('dead', validate(Id, id));
  const found = await kv.get(dead, { keysOnly: fate === 'discard' });
  if (found === null) return false;
  const { succeeded } = await kv
    .txn()
    .if(compare.modRevision(dead, '=', found.modRevision))
    .do(op.delete(dead), op.delete(keys.of('reasons', id)))
    .do(...(fate === 'revive' ? [op.put(keys.of('items', id), found.value)] : []))
    .commit();
  return succeeded;
}
