import { expect, test } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { put } from '../../test/snapshot/stores.ts';
import type { RangeOptions } from '../types.ts';

const KEYS = 3_000;
const ALL = { key: Buffer.of(0), end: Buffer.of(0), revision: 0 };
/** Every third key has the same rank. */
const rankOf = (number: number): number => (number * 7_919) % (KEYS / 3);
const text = (number: number): string => String(number).padStart(4, '0');

function filled(valueBytes: number) {
  const { store } = new Harness({});
  const rows = Array.from({ length: KEYS }, (_, at) => [text(at), text(rankOf(at)).padEnd(valueBytes)]);
  put(store, Object.fromEntries(rows));
  return store;
}

test.each([10, 1_024, 1_025, 2_000, KEYS + 1])(
  'a limit of %i keeps the lowest ranks, and ties by key',
  (limit) => {
    const store = filled(0);
    const numbers = Array.from({ length: KEYS }, (_, at) => at);
    const expected = numbers.sort((a, b) => rankOf(a) - rankOf(b)).slice(0, limit);
    for (const rankBy of ['lowest-value', (_, at) => rankOf(at)] satisfies RangeOptions['rankBy'][]) {
      const { records } = store.rangeSync({ ...ALL, limit, rankBy });
      expect(records.map(({ key }) => Buffer.from(key).toString())).toEqual(expected.map(text).sort());
    }
  },
);

test('a high limit needs no memory for the values that it leaves out', () => {
  const options = { ...ALL, limit: 1_100, maxBytes: 1_500_000 };
  expect(filled(1_000).rangeSync({ ...options, rankBy: (_, at) => -at }).records).toHaveLength(1_100);
});
