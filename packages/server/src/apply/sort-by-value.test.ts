import { runToEnd } from '@quorate/mvcc';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sortByValue } from './sort-by-value.ts';

test('the order is that of the bytes, and ties stay in place, whatever prefix the values share', async () => {
  const tail = fc.array(fc.constantFrom(0, 0, 0, 1, 255), { maxLength: 9 });
  const prefixBytes = fc.constantFrom(0, 3, 253, 256, 300);
  await fc.assert(
    fc.property(prefixBytes, fc.array(tail), fc.constantFrom(1, -1), (bytes, tails, sign) => {
      const prefix = Buffer.alloc(bytes, 'ab');
      const items = tails.map((rest, id) => ({ id, value: Buffer.concat([prefix, Buffer.from(rest)]) }));
      const expected = items.toSorted((a, b) => sign * Buffer.compare(a.value, b.value));
      expect(runToEnd(sortByValue(items, sign)).map(({ id }) => id)).toEqual(expected.map(({ id }) => id));
    }),
    { numRuns: 1_000 },
  );
});

test('a value in a later batch can shorten the shared prefix', () => {
  const items = [...Array(3_000).fill('ba'), 'az'].map((text: string) => ({ value: Buffer.from(text) }));
  expect(runToEnd(sortByValue(items, 1))[0]).toBe(items.at(-1));
});
