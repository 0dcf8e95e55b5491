/**
 * Dead letters are items that consumers have given up on. They stay until somebody revives or discards them.
 */

import { isOwnId, POSITION, removeDeadLetter } from '@quorate/procedures';
import * as v from 'valibot';
import { checkOptions, is, type Rule, type Rules } from '../../base/check-options.ts';
import { localError } from '../../base/errors.ts';
import { printable } from '../../base/printable.ts';
import { between, prefix } from '../../base/range.ts';
import { decodeJson } from '../../data/json.ts';
import { untilWon } from '../../keyspace/contention.ts';
import { commitDecision } from '../run-procedure.ts';
import { validate } from '../validation.ts';
import type { StepRunner } from './run-step.ts';

export interface DeadLetter {
  readonly id: string;
  readonly value: Uint8Array;
  /** How often it was delivered. */
  readonly attempts: number;
  /** What its last consumer gave as the reason, cut to 1,000 characters. */
  readonly reason: string;
  /** In ISO 8601. */
  readonly buriedAt: string;
  readonly group?: string;
}

export interface DeadLetterOptions {
  /** Begins after the dead letter with this id. */
  readonly after?: string | undefined;
  /** From 1 to 1,000. Default 100. */
  readonly limit?: number | undefined;
}

const ID: Rule = {
  expected: 'the id of an item',
  accepts: (id) => typeof id === 'string' && (POSITION.test(id) || isOwnId(id)),
};
const RULES: Rules<DeadLetterOptions> = { after: ID, limit: is.wholeNumber(1, 1_000) };
const Reason = v.object({
  attempts: v.number(),
  reason: v.string(),
  buriedAt: v.string(),
  id: v.optional(v.string()),
  group: v.optional(v.string()),
});
const NO_REASON: v.InferOutput<typeof Reason> = { attempts: 0, reason: '', buriedAt: '' };

/** @throws ClientError INVALID_ARGUMENT unless it could be the id of an item */
export function checkJobId(id: string): string {
  if (ID.accepts(id)) return id;
  throw localError('INVALID_ARGUMENT', `expected ${ID.expected}`);
}

/** Anybody with write access can store anything, so a reason that is not valid reads as none. */
export function toDeadLetter(
  position: string,
  value: Uint8Array,
  reason: Uint8Array | undefined,
): DeadLetter {
  let stored = NO_REASON;
  try {
    if (reason !== undefined) stored = validate(Reason, decodeJson(reason));
  } catch {
    // The dead letter is still listed.
  }
  const { id = position, group, ...details } = stored;
  return printable({ id, value, ...details, ...(group && { group }) });
}

export async function listDeadLetters(steps: StepRunner, options: DeadLetterOptions): Promise<DeadLetter[]> {
  const {
    client: { kv },
    root,
  } = steps;
  const { after, limit = 100 } = checkOptions(options, RULES);
  const last = after === undefined ? '' : await positionOf(steps, after);
  if (last === null) throw localError('INVALID_ARGUMENT', 'after: the queue knows no item with this id');
  const page = (folder: string) => between(`${root}${folder}${last}\0`, prefix(root + folder).end);
  const { kvs, header } = await kv.range(page('dead/'), { limit });
  if (kvs.length === 0) return [];
  const records = await kv.range(page('reasons/'), { limit, revision: header.revision });
  const reasons = new Map(records.kvs.map((record) => [record.name, record]));
  return kvs.map(({ name, value }) => {
    const position = name.slice(`${root}dead/`.length);
    return toDeadLetter(position, value, reasons.get(`${root}reasons/${position}`)?.value);
  });
}

/** @returns false if there is no such dead letter */
export function endDeadLetter(steps: StepRunner, id: string, fate: 'revive' | 'discard'): Promise<boolean> {
  return untilWon(steps.clock, undefined, async () => {
    const { found } = await steps.read(() => removeDeadLetter(checkJobId(id), fate));
    if (found.writes.length === 0) return false;
    return (await commitDecision(steps.client.kv, steps.root, found)) === null ? null : true;
  });
}

/** @returns null if no item has this id */
async function positionOf({ client, root }: StepRunner, id: string): Promise<string | null> {
  if (!isOwnId(id)) return id;
  return (await client.kv.get(`${root}ids/${id}`))?.text.split(' ')[0] ?? null;
}
