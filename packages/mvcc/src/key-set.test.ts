import { expect, test } from 'vitest';
import { KeySet } from './key-set.ts';
import { hashKey } from './memtable/key-arena.ts';

/** More keys for one slot than the arena will probe. */
const colliding: string[] = [];
for (let n = 0; colliding.length < 100; n++) {
  const key = Buffer.from(`key ${n}`);
  if ((hashKey(key, 0, key.length) & 0xfff) === 0x123) colliding.push(key.toString());
}

test.each([
  ['short keys and the empty one', (n: number) => (n === 0 ? '' : `${n}`)],
  ['keys whose hashes collide', (n: number) => colliding[n % 200] ?? `${n}`],
])('it counts like a Set: %s', (_name, keyOf) => {
  const keys = new KeySet();
  const model = new Set<string>();
  for (let step = 0; step < 5_000; step++) {
    const text = keyOf((step * step) % 701);
    const key = Buffer.from(text);
    const change = step % 3 === 2 ? 'delete' : 'add';
    keys[change](key);
    model[change](text);
    key.fill(0);
    expect(keys.size).toBe(model.size);
  }
});
