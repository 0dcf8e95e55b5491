/** Only compiled, by `tsconfig.json` at the root: the types that callers get. */
import * as v from 'valibot';
import { compare, connect, type Op, op, prefix, type Txn, type TxnResult } from '../src/index.ts';

const client = connect('x:1');
const plain = await client.kv.txn().do(op.get('a'), op.put('b', '')).commit();
plain.responses[0].kvs;
plain.responses[1].previous;
// @ts-expect-error A put has no records.
plain.responses[1].kvs;
const either = await client.kv
  .txn()
  .if(compare.version('a', '=', 0))
  .do(op.put('a', ''))
  .else(op.get('a'))
  .commit();
if (!either.succeeded) either.responses[0].kvs;
// @ts-expect-error The branch is not known yet.
either.responses[0].kvs;
const untyped: TxnResult = either;
let built = client.kv.txn().if(compare.version('a', '=', 0));
built = built.do(op.get('a'));
let loose: Txn = client.kv.txn();
const ops: Op[] = [op.get('a')];
loose = loose.do(...ops);
const many = await client.kv
  .txn()
  .do(...ops)
  .commit();
if (many.responses[0]?.kind === 'range') many.responses[0].kvs;
const users = client.collection('users/', {
  schema: v.object({ name: v.string(), age: v.optional(v.number(), 0) }),
});
const age: number = (await users.put('a', { name: 'Ann' })).age;
// @ts-expect-error The name is missing.
await users.put('a', {});
for await (const change of users.watch()) if (change.type === 'invalid') change.error.key;
for await (const change of (await client.view(prefix('a'))).changes())
  if (change.type !== 'delete') change.value.text;
await client.transact(async (tx) => tx.put('n', String(+(await tx.get('n'))!.text + 1)));

export { age, built, loose, untyped };
