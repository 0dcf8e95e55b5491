import { expect, test } from 'vitest';
import { SlotList } from './slot-list.ts';

test('removing a value twice spares the one that has taken its slot', () => {
  const list = new SlotList<{ name: string }>();
  const removeA = list.add({ name: 'a' });
  list.add({ name: 'b' });
  removeA();
  expect(list.values()).toEqual([{ name: 'b' }]);
  list.add({ name: 'c' });
  removeA();
  expect(list.values()).toEqual([{ name: 'c' }, { name: 'b' }]);
});
