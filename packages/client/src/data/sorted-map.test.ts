import { Random } from '@quorate/testing';
import { expect, test } from 'vitest';
import { SortedMap } from './sorted-map.ts';

test('an iterator gives the items in key order, as they were when it began', () => {
  const random = new Random(1);
  const [map, model] = [new SortedMap<string>(), new Map<string, string>()];
  const snapshots: [Iterable<string>, string[]][] = [];
  // The map grows to many leaves, becomes empty, and grows again.
  for (const putChance of [0.9, 0.5, 0, 0, 0, 0.9]) {
    for (let step = 0; step < 5_000; step++) {
      const key = `${putChance === 0 ? step % 2_000 : random.int(2_000)}`;
      const item = random.chance(putChance) ? `${key}@${step}` : undefined;
      map.set(key, item);
      if (item === undefined) model.delete(key);
      else model.set(key, item);
      if (step % 1_000 === 0)
        snapshots.push([map.values(String), [...model.keys()].sort().map((each) => model.get(each)!)]);
    }
  }
  for (const [items, expected] of snapshots) expect([...items]).toEqual(expected);
});
