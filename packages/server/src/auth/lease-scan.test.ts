import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { read } from '../operation/access.ts';
import { KeyRanges } from './key-ranges.ts';
import { scanLease } from './lease-scan.ts';

const ALL = Array.from({ length: 99 }, (_, n) => Uint8Array.of(n + 1));

function storeOf(keys: readonly Uint8Array[]) {
  return {
    reads: 0,
    leaseKeys(_lease: bigint, low: Uint8Array, limit: number) {
      this.reads++;
      return keys.filter((key) => Buffer.compare(key, low) >= 0).slice(0, limit);
    },
  };
}

test('one foreign key is found wherever it lies among the permitted ones', async () => {
  const permission = fc
    .tuple(fc.constantFrom(...ALL), fc.integer({ min: -1, max: 20 }))
    .map(([key, width]) => (width < 0 ? read(key) : read(key, Uint8Array.of(width && key[0]! + width))));
  await fc.assert(
    fc.property(fc.array(permission), fc.subarray(ALL), (permissions, wanted) => {
      const ranges = new KeyRanges(permissions);
      const permitted = wanted.filter((key) => ranges.covers(read(key)));
      const admitted = ALL.filter((extra) => {
        const keys = ALL.filter((key) => key === extra || permitted.includes(key));
        return scanLease(storeOf(keys), ranges, 1n);
      });
      expect(admitted.join()).toBe(ALL.filter((key) => ranges.covers(read(key))).join());
    }),
  );
});

test('keys that have a permission each take few reads', () => {
  const store = storeOf(ALL);
  expect(scanLease(store, new KeyRanges(ALL.map((key) => read(key))), 1n)).toBe(true);
  expect(store.reads).toBe(5);
});
