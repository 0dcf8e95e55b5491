import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SequenceMap } from './sequence-map.ts';

test('behaves like a Map when keys compete for a slot', async () => {
  const key = fc.tuple(fc.nat(3), fc.nat(2)).map(([high, low]) => high * 2 ** 30 + low);
  await fc.assert(
    fc.property(fc.array(fc.tuple(key, fc.boolean()), { minLength: 30 }), (steps) => {
      const map = new SequenceMap();
      const model = new Set<number>();
      for (const [sequence, adds] of steps) {
        expect(map.get(sequence)).toEqual(model.has(sequence) ? { sequence } : undefined);
        if (adds && !model.has(sequence)) {
          map.add({ sequence });
          model.add(sequence);
        } else expect(map.delete(sequence)).toBe(model.delete(sequence));
        expect(map.size).toBe(model.size);
      }
      expect(map.filter(() => true).map(({ sequence }) => sequence)).toEqual(
        [...model].sort((a, b) => a - b),
      );
    }),
  );
});
