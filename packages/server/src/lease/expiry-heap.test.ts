import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ExpiryHeap } from './expiry-heap.ts';

it('gives the earliest first, through additions, changes and removals, as a sorted list would', async () => {
  const step = fc.tuple(fc.constantFrom('set', 'set', 'set', 'delete', 'pop'), fc.nat(40), fc.nat(50));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
      const heap = new ExpiryHeap();
      const model = new Map<number, number>();
      for (const [action, slot, dueMs] of steps) {
        if (action === 'set') {
          heap.set(slot, dueMs);
          model.set(slot, dueMs);
        } else if (action === 'delete') {
          heap.delete(slot);
          model.delete(slot);
        } else if (model.size > 0) {
          const first = heap.pop();
          expect(model.get(first)).toBe(Math.min(...model.values()));
          model.delete(first);
        }
        expect([heap.size, heap.firstDueMs]).toEqual([model.size, Math.min(...model.values())]);
      }
    }),
  );
});
