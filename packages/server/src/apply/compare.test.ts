import { memoryBackend, openStore } from '@quorate/mvcc';
import { Compare_CompareResult as Result, Compare_CompareTarget as Target } from '@quorate/proto';
import { expect, test } from 'vitest';
import { compareRange, counterexampleOptions } from './compare.ts';

const KEYS = 2_001;
const text = (value: string) => Buffer.from(value);

test.each([null, 0, 1_000, 2_000])(
  'sem-063 a long range is compared without loading all of it; keys differ from %s on',
  (odd) => {
    const store = openStore({
      storage: { backend: memoryBackend() },
      monotonicMs: () => 0,
      afterPoll: () => {},
    });
    const transaction = store.begin(1, 1);
    for (let key = 0; key < KEYS; key++) {
      transaction.put(
        text(`k${String(key).padStart(4, '0')}`),
        text(odd !== null && key >= odd ? 'odd' : 'usual'),
        0n,
      );
    }
    transaction.commit();
    const compare = {
      key: text('k'),
      rangeEnd: text('l'),
      target: Target.VALUE,
      result: Result.EQUAL,
      number: 0n,
      value: text('usual'),
    };
    const result = store.rangeSync(counterexampleOptions(compare, 0));
    expect(result.records.length).toBeLessThan(2);
    expect(compareRange(compare, result)).toBe(odd === null);
  },
);
