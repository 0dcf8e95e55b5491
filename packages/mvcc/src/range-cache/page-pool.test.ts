import { expect, test } from 'vitest';
import { PagePool } from './page-pool.ts';

test('it keeps 2 MiB, and frees further buffers and those of an unusual size', () => {
  const pool = new PagePool();
  const buffers = [pool.take(100_000, 0), ...Array.from({ length: 40 }, () => pool.take(1, 2))];
  for (const buffer of buffers) pool.release(buffer);
  expect(buffers[0]).toHaveLength(0);
  expect(buffers.filter(({ length }) => length > 0)).toHaveLength(32);
  expect(pool.bytes).toBe(2 << 20);
});
