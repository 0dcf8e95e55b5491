/** Changes a key only if it is still as the user saw it. */
import { compare, type KeyValue, type Op, op } from '@quorate/client/web';
import { bytesOf, type Key } from '../lib/keys.ts';
import { t } from '../lib/preferences.ts';
import { session } from '../lib/session.ts';

export interface Attempt {
  readonly succeeded: boolean;
  /** What is stored now. Null stands for a missing key. */
  readonly stored: KeyValue | null;
}

export async function tryChange(key: Key, seen: KeyValue | null, change: Op): Promise<Attempt> {
  const { succeeded, responses } = await session()
    .client.kv.txn()
    .if(compare.modRevision(bytesOf(key), '=', seen?.modRevision ?? 0))
    .do(change, op.get(bytesOf(key)))
    .else(op.get(bytesOf(key)))
    .commit();
  const read = responses.at(-1);
  return { succeeded, stored: (read?.kind === 'range' && read.kvs[0]) || null };
}

export async function change(key: Key, seen: KeyValue | null, step: Op): Promise<void> {
  if (!(await tryChange(key, seen, step)).succeeded)
    throw new Error(
      t(
        'The key has changed meanwhile, so nothing was done. Close this and look at it again.',
        '该键已被他人修改，未执行任何操作。请关闭后重新查看。',
      ),
    );
}

/** @param ttlSec as typed; empty for none */
export async function leaseFor(ttlSec: string): Promise<bigint> {
  return ttlSec === '' ? 0n : (await session().client.lease.grant(Number(ttlSec))).id;
}
