/** Runs a procedure of `@quorate/procedures` in the client, for a server that cannot run it. */

import type { ProcedureDecision, ProcedureFound, ProcedureRead, Reading } from '@quorate/procedures';
import { type Bytes, concatBytes, toBytes } from '../base/bytes.ts';
import { localError } from '../base/errors.ts';
import type { AbortOptions, CallOptions } from '../base/options.ts';
import { between } from '../base/range.ts';
import { isHistoryLost, unlessAborted } from '../base/waiting.ts';
import type { Kv } from '../kv/kv.ts';
import { type Comparison, compare, type Op, op } from '../kv/txn.ts';
import { countRead, keysRead } from './client.ts';

/** The most operations that etcd takes in one transaction. */
const MAX_READS = 128;

/** Makes the reads of a procedure. @returns null if a compaction has taken their revision away */
export async function decideInClient<Decision>(
  kv: Kv,
  key: string,
  procedure: Reading<Decision>,
  { signal }: AbortOptions,
): Promise<(Decision & { readonly revision: number }) | null> {
  let revision = 0;
  const find = async (reads: readonly ProcedureRead[]): Promise<ProcedureFound[]> => {
    if (reads.length > MAX_READS)
      return [...(await find(reads.slice(0, MAX_READS))), ...(await find(reads.slice(MAX_READS)))];
    const gets = reads.map(({ name, end, limit = 0, wants }) =>
      op.get(end === undefined ? key + name : between(key + name, key + end), {
        revision,
        limit,
        countOnly: wants === 'count',
        keysOnly: wants === 'keys',
      }),
    );
    const reading = kv.txn().do(...gets);
    const found = await unlessAborted(() => reading.commit(), signal);
    revision ||= found.header.revision;
    return reads.map((_, at) => ({
      count: countRead(found, at),
      records: keysRead(found, at).map(({ name, value, version, modRevision, lease }) => ({
        name: name.slice(key.length),
        value,
        version,
        modRevision,
        lease,
      })),
    }));
  };
  let step = procedure.next();
  try {
    while (!step.done) step = procedure.next(await find(step.value));
  } catch (error) {
    if (isHistoryLost(error)) return null;
    throw error;
  }
  return { ...step.value, revision };
}

/**
 * @param alongside is written in the same transaction
 * @returns the revision of the writes, or null, without effect, if another caller was faster
 */
export async function commitDecision(
  kv: Kv,
  key: string,
  decision: ProcedureDecision<unknown>,
  options: CallOptions = {},
  ...alongside: readonly Op[]
): Promise<number | null> {
  const { conditions, ops } = asTransaction(key, decision);
  const { succeeded, header } = await kv
    .txn()
    .if(...conditions)
    .do(...ops, ...alongside)
    .commit(options);
  return succeeded ? header.revision : null;
}

export function asTransaction(
  key: Bytes,
  { unchanged, writes }: ProcedureDecision<unknown>,
): { conditions: Comparison[]; ops: Op[] } {
  const whole = (name: string): Uint8Array => concatBytes(toBytes(key), toBytes(name));
  return {
    conditions: unchanged.map(([name, modRevision]) => compare.modRevision(whole(name), '=', modRevision)),
    ops: writes.map(([name, value, lease = 0n]) =>
      value === null ? op.delete(whole(name)) : op.put(whole(name), value, { lease }),
    ),
  };
}

export function checkRefusal(key: string, refusal = ''): void {
  if (refusal !== '') throw localError('INVALID_ARGUMENT', `${key} ${refusal}`);
}
