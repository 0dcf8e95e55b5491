/** `tests/upgrade` opens a real folder of format 1. Here the upgrade is interrupted at each transaction. */
import { expect, test } from 'vitest';
import { Harness } from '../test/model/harness.ts';
import { readApplied, writeApplied } from './format/state.ts';

const key = (n: number): Uint8Array => Buffer.from(`key ${n % 70}`);

function contents({ store }: Harness) {
  const ranges = [store.compactRevision, store.revision].map((revision) => {
    const { records, count } = store.rangeSync({ key: key(0), end: Uint8Array.of(0), revision, limit: 50 });
    return [count, records.map(({ encoded }) => encoded.join())];
  });
  return [ranges, store.leaseKeys(1n).map((leased) => leased.join())];
}

test.each([1, 2, 3])('an upgrade whose transaction %i fails leaves format 1, and starts over', (failing) => {
  const harness = new Harness({});
  for (let index = 1; index <= 700; index++) {
    const transaction = harness.begin(index);
    if (index % 9 === 0) transaction.deleteRange({ key: key(index), end: null });
    else transaction.put(key(index), key(index), BigInt(index % 3));
    if (index === 400) transaction.compact(300);
    transaction.commit();
  }
  harness.store.flush(() => {});
  harness.settle();
  const expected = contents(harness);
  harness.backend
    .reopen()
    .openWriter()
    .write((transaction) => {
      writeApplied(transaction, { ...readApplied(transaction), format: 1 });
      transaction.clear('runs');
      transaction.put('head', key(0), key(0));
    });
  const state = () => {
    const reader = harness.backend.openReader();
    return [readApplied(reader).format, reader.get('head', key(0)) !== undefined];
  };
  harness.backend = harness.backend.reopen();
  harness.backend.beforeCommit = (count) => {
    if (count === failing) throw new Error('the disk is full');
  };
  expect(() => harness.open()).toThrow('the disk is full');
  expect(state()).toEqual([1, true]);
  harness.store = harness.open();
  expect(state()).toEqual([2, false]);
  expect(contents(harness)).toEqual(expected);
});
