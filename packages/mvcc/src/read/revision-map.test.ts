import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RevisionMap } from './revision-map.ts';

test('it answers as a plain map does', async () => {
  const near = (...starts: number[]) =>
    fc.tuple(fc.constantFrom(...starts), fc.nat(31)).map(([start, offset]) => start + offset);
  const change = fc.tuple(near(0, 960, 2 ** 32, 2 ** 44), fc.constantFrom(0, 1, 4_095, 4_096), fc.boolean());
  await fc.assert(
    fc.property(fc.array(change, { size: 'large' }), (changes) => {
      const map = new RevisionMap();
      const model = new Map<string, boolean>();
      for (const [main, sub, later] of changes) {
        expect(map.get(main, sub)).toBe(model.get(`${main}.${sub}`));
        map.add(main, sub, later);
        model.set(`${main}.${sub}`, later);
      }
      for (const [main, sub] of changes) expect(map.get(main, sub)).toBe(model.get(`${main}.${sub}`));
    }),
  );
});

test('a run of revisions takes a few bytes for each', () => {
  const map = new RevisionMap();
  for (let main = 0; main < 30_000; main++) map.add(main, 0, false);
  expect(map.bytes / 30_000).toBe(5);
});
