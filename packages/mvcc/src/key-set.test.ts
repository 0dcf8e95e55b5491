import { expect, test } from 'vitest';
import { KeySet } from './key-set.ts';

const PADDING = 'x'.repeat(200);

test.each([
  ['short keys and the empty one', (n: number) => (n === 0 ? '' : `${n}`)],
  ['keys with one hash', (n: number) => `${PADDING}${1_000 + n}${PADDING}`],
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
