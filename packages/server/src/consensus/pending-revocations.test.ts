import { EntryType } from '@quorate/raft';
import { expect, test } from 'vitest';
import { encodeEntry } from '../apply/entry-codec.ts';
import type { Operation } from '../apply/operations.ts';
import type { Caller } from '../operation/access.ts';
import { PendingRevocations } from './pending-revocations.ts';

const entry = (index: number, term: number, operation?: Operation, caller: Caller | null = null) => ({
  index,
  term,
  type: EntryType.normal,
  data: operation ? encodeEntry(1, index, operation, caller) : new Uint8Array(0),
});

test('a lease may end until the last entry that ends it is applied', () => {
  const pending = new PendingRevocations();
  pending.appended([
    entry(10, 1),
    entry(11, 1, { kind: 'lease-revoke', id: 1n }),
    entry(12, 1, { kind: 'lease-revoke', id: 2n }, { user: 'root', passwordId: 300 }),
    entry(13, 1, { kind: 'lease-expire', id: 1n, grantIndex: 5, term: 1 }),
    entry(14, 1, { kind: 'lease-grant', id: 3n, ttlSec: 5 }),
  ]);
  const ending = (applied: number) => {
    pending.forgetUpTo(applied);
    return [1n, 2n, 3n].filter((id) => pending.mayEnd(id, applied));
  };
  expect([11, 12, 13].map(ending)).toEqual([[1n, 2n], [1n], []]);
});

test('any lease may end until the entries of other leaders are applied', () => {
  const pending = new PendingRevocations();
  pending.appended([entry(10, 1)]);
  pending.appended([entry(20, 3)]);
  expect([15, 20].map((applied) => pending.mayEnd(1n, applied))).toEqual([true, false]);
});
