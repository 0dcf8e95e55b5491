import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LinkedList } from './linked-list.ts';

test('it holds what a set would, whatever is added and removed, also twice', async () => {
  await fc.assert(
    fc.property(fc.array(fc.option(fc.nat()), { size: 'medium' }), (steps) => {
      const [list, model] = [new LinkedList<number>(), new Set<number>()];
      const removers: (() => void)[] = [];
      for (const step of [null, ...steps]) {
        if (step === null || step % 3 === 0) {
          model.add(removers.length);
          removers.push(list.add(removers.length));
        } else {
          model.delete(step % removers.length);
          removers[step % removers.length]!();
        }
        expect([list.size, ...list]).toEqual([model.size, ...model]);
      }
    }),
  );
});

test('an iteration leaves out what is removed or added during it', () => {
  const list = new LinkedList<string>();
  const removers = ['a', 'b', 'c'].map((value) => list.add(value));
  const seen: string[] = [];
  for (const value of list) {
    seen.push(value);
    for (const remove of removers.slice(0, 2)) remove();
    list.add('later');
  }
  expect(seen).toEqual(['a', 'c']);
});
