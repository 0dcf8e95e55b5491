/** Runs a procedure of `procedures.ts`: on a member if it can, and otherwise here, with a transaction. */

import { type RunRequest, services } from '@quorate/proto';
import { toBytes } from '../base/bytes.ts';
import { ClientError, localError } from '../base/errors.ts';
import { between } from '../base/range.ts';
import { hasCode, isHistoryLost, unlessAborted } from '../base/waiting.ts';
import { compare, type Op, op } from '../kv/txn.ts';
import { countRead, keysRead, type RecipeClient } from './client.ts';
import { type ProcedureFound, type ProcedureRead, type ProcedureResult, procedureOf } from './procedures.ts';

export interface ProcedureCall extends Partial<Omit<RunRequest, 'key'>> {
  readonly key: string;
}

export interface ProcedureOutcome extends ProcedureResult {
  /** That of its writes. */
  readonly revision: number;
}

const { Run } = services['quoratepb.Recipes'];

/** A server without the service is asked again after this time, since it may have been upgraded. */
const ASK_AGAIN_MS = 60_000;

/** For each group of clients, when a server last lacked it. */
const refusedAtMs = new WeakMap<object, number>();

/** @returns null, without effect, if the server is etcd or the cluster has an older member */
export async function runOnMember(
  client: RecipeClient,
  call: ProcedureCall,
): Promise<ProcedureOutcome | null> {
  const group = client.group ?? client;
  if (performance.now() - (refusedAtMs.get(group) ?? -ASK_AGAIN_MS) < ASK_AGAIN_MS) return null;
  try {
    const request = { ...call, key: toBytes(call.key) };
    const { header, refusal, sum, deliveries } = await client.kv.rpc.unary(Run, request, 'write', {});
    checkRefusal(call, refusal);
    return { revision: Number(header?.revision), sum: Number(sum), deliveries };
  } catch (error) {
    // This lasts only for an upgrade, or for the first moments of a new cluster.
    if (hasCode(error, 'NOT_CAPABLE')) return null;
    if (!(error instanceof ClientError && error.status === 'UNIMPLEMENTED')) throw error;
    refusedAtMs.set(group, performance.now());
    return null;
  }
}

/**
 * @param signal ends the reads, but not the write
 * @param alongside is written in the same transaction
 * @returns null, without effect, if another caller was faster
 */
export async function runInClient(
  { kv }: RecipeClient,
  call: ProcedureCall,
  signal: AbortSignal | undefined,
  ...alongside: readonly Op[]
): Promise<ProcedureOutcome | null> {
  const { key, ...chosen } = call;
  const procedure = procedureOf(chosen)!;
  let revision = 0;
  const find = async (reads: readonly ProcedureRead[]): Promise<ProcedureFound[]> => {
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
      records: keysRead(found, at).map(({ name, text, version, modRevision, lease }) => ({
        name: name.slice(key.length),
        text,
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
  const { unchanged, writes, result } = step.value;
  checkRefusal(call, result.refusal);
  if (writes.length === 0) return { ...result, revision };
  const { succeeded, header } = await kv
    .txn()
    .if(...unchanged.map(([name, modRevision]) => compare.modRevision(key + name, '=', modRevision)))
    .do(
      ...writes.map(([name, text, lease = 0n]) =>
        text === null ? op.delete(key + name) : op.put(key + name, text, { lease }),
      ),
      ...alongside,
    )
    .commit();
  return succeeded ? { ...result, revision: header.revision } : null;
}

function checkRefusal({ key }: ProcedureCall, refusal = ''): void {
  if (refusal !== '') throw localError('INVALID_ARGUMENT', `${key} ${refusal}`);
}
