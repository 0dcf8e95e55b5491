import { expect, test } from 'vitest';
import { below, seededRandom } from '../../test/support/random.ts';
import { StreamTable } from './stream-table.ts';

test('agrees with a Map while streams open and close in any order', () => {
  const random = seededRandom(1);
  const table = new StreamTable<string>();
  const model = new Map<number, string>();
  for (let id = 1; id < 2_000; id += 2) {
    table.add(id, `stream ${id}`);
    model.set(id, `stream ${id}`);
    for (let left = below(random, 12); left > 0; left--) {
      const closing = id + 2 - below(random, 40);
      expect(table.get(closing)).toBe(model.get(closing));
      table.delete(closing);
      model.delete(closing);
    }
    expect(table.size).toBe(model.size);
  }
  expect([...table.values()]).toEqual([...model.values()]);
});

test('an iteration survives deletions, and skips the deleted streams', () => {
  const table = new StreamTable<number>();
  for (let id = 0; id < 100; id++) table.add(id, id);
  const seen: number[] = [];
  for (const id of table.values()) {
    seen.push(id);
    table.delete(id);
    table.delete(id + 1);
  }
  expect(seen).toEqual(Array.from({ length: 50 }, (_, index) => 2 * index));
});
