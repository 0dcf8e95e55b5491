import { expect, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { EMPTY } from '../bytes.ts';
import { RecordFields } from '../format/log-record.ts';
import { IndexLoader } from './index-loader.ts';

const KEYS = 140_000;

test.each([
  { memoryBytes: 2 ** 28, expected: 2 },
  { memoryBytes: 2 ** 32, expected: 1 },
])('keys that come back stay in memory if there is enough: %o', ({ memoryBytes, expected }) => {
  const backend = memoryBackend();
  const loader = new IndexLoader(backend.openReader(), backend.openWriter(), { blockKeys: 512, memoryBytes });
  const head = new RecordFields();
  let flushes = 0;
  for (head.main = 1; head.main <= 2 * KEYS; head.main++) {
    loader.heads.active.set(loader.touch(Buffer.from(`${head.main % KEYS}`)), head);
    if (!loader.needsFlush) continue;
    loader.flush(head.main);
    flushes++;
  }
  expect(flushes).toBe(expected);
  expect(loader.heads.count(EMPTY, null)).toBe(KEYS);
});
