import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Harness, TINY } from '../../test/model/harness.ts';
import { compact, put } from '../../test/snapshot/stores.ts';
import { CompactedError } from '../types.ts';

function holding(keys: readonly string[]) {
  const harness = new Harness({
    ...TINY,
    sliceMs: 0,
    overtakenReadMs: 0,
    headEntries: 50_000,
    headPartEntries: 25_000,
  });
  const { store } = harness;
  const write = (some: readonly string[], value: string) =>
    put(store, Object.fromEntries(some.map((key) => [key, value])));
  write(keys, 'old');
  harness.settle();
  const list = (parent: string) => {
    const answer: { found?: Error | string[] } = {};
    store.children(Buffer.from(parent, 'latin1'), (error, records) => {
      answer.found = error ?? records!.map(({ key, value }) => `${Buffer.from(key)}=${Buffer.from(value)}`);
    });
    return answer;
  };
  return { harness, store, write, list };
}

const below = (parent: string, count: number) => Array.from({ length: count }, (_, at) => `${parent}${at}/`);

test('gives the keys of one level as they were when it began', async () => {
  // The neighbours of the delimiter are where a jump could go wrong.
  const key = fc.string({ unit: fc.constantFrom(...'./0'), minLength: 1, maxLength: 6 });
  const keys = fc.uniqueArray(key, { minLength: 1, maxLength: 300, size: 'max' });
  await fc.assert(
    fc.property(keys, keys, fc.constantFrom('/', './'), (before, meanwhile, parent) => {
      const { harness, store, write, list } = holding(before);
      const answer = list(parent);
      const deleting = store.begin(store.appliedIndex + 1, 1);
      deleting.deleteRange({ key: Buffer.of(0), end: Buffer.of(0) });
      deleting.commit();
      harness.turn(harness.turns.length);
      write(meanwhile, 'new');
      harness.settle();
      const children = before.filter(
        (one) => one.startsWith(parent) && /^[^/]*\/$/.test(one.slice(parent.length)),
      );
      expect(answer.found).toEqual(children.sort().map((one) => `${one}=old`));
    }),
  );
});

test('takes one turn for a subtree, however large', () => {
  const { harness, list } = holding(['/a/', ...below('/a/', 10_000), '/b/']);
  const answer = list('/');
  harness.turn(1);
  expect(answer.found).toEqual(['/a/=old', '/b/=old']);
});

test('does not start again when it outlasts a compaction for too long', () => {
  const { harness, store, write, list } = holding(below('/', 1_000));
  const answer = list('/');
  write(['/a/'], 'new');
  compact(store, store.revision);
  harness.settle();
  expect(answer.found).toBeInstanceOf(CompactedError);
});

test.each(['', 'a\xff'])('refuses the parent %j', (parent) => {
  expect(holding(['a']).list(parent).found).toBeInstanceOf(RangeError);
});
