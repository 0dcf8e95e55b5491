import { expect, test } from 'vitest';
import { HeadCache } from './head-cache.ts';
import type { RequestHead } from './request-head.ts';

const head = { path: '/a' } as RequestHead;

test('a block is found wherever it lies, and no other one that shares its slot', () => {
  const cache = new HeadCache();
  cache.add(1, Buffer.of(0, 200, 201, 0), 1, 3, head);
  const blocks = Array.from({ length: 256 }, (_, byte) => [
    [byte],
    [byte, 201],
    [200, byte],
    [200, 201, byte],
  ]);
  const found = blocks.flat().filter((block) => cache.find(1, Buffer.from(block), 0, block.length) === head);
  expect(new Set(found.map(String))).toEqual(new Set(['200,201']));
});

test('a change of the table ends every entry', () => {
  const cache = new HeadCache();
  cache.add(1, Buffer.of(200), 0, 1, head);
  expect(cache.find(2, Buffer.of(200), 0, 1)).toBeUndefined();
  cache.add(2, Buffer.of(201), 0, 1, head);
  expect(cache.find(2, Buffer.of(200), 0, 1)).toBeUndefined();
  expect(cache.find(2, Buffer.of(201), 0, 1)).toBe(head);
});
