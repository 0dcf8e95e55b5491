import { expect, test } from 'vitest';
import type { Compare, TxnStep } from '../../apply/operations.ts';
import type { MemberLimits } from '../../config/member-config.ts';
import { checkWriteSize } from './write-size.ts';

const STORE_KEYS = 2_000_000;
/** The range that begins at `big` holds the whole store, and the one at `small` ten keys. */
const store = {
  rangeSync: ({ key }: { key: Uint8Array }) => ({
    count: Buffer.from(key).toString() === 'small' ? 10 : STORE_KEYS,
  }),
} as unknown as Parameters<typeof checkWriteSize>[0];

test.each([
  [5, 'big', true],
  [7, 'big', false],
  [10_000, 'small', true],
  [60_000, 'small', false],
])('whether %i nested compares of a %s range are admitted', (count, key, isAdmitted) => {
  const compare = Array(count).fill({ key: Buffer.from(key), rangeEnd: Buffer.from('z') }) as Compare[];
  const nested: TxnStep = { kind: 'txn', compare, success: [], failure: [] };
  const txn: TxnStep = { kind: 'txn', compare: [], success: [], failure: [nested] };
  const check = expect(() => checkWriteSize(store, txn, {} as MemberLimits));
  if (isAdmitted) check.not.toThrow();
  else check.toThrow('compares more than 12000000 keys');
});
