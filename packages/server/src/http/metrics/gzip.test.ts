import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { gzipInSteps, prefersGzip } from './gzip.ts';

test.each([
  [0, 0],
  [1, 1],
  [32_768, 1],
  [32_769, 2],
  [1_000_000, 31],
])('%i bytes are compressed in %i steps', (bytes, expected) => {
  const text = Buffer.alloc(bytes, 'etcd_mvcc_put_total 17\n');
  const steps = gzipInSteps(text);
  let count = 0;
  let step = steps.next();
  for (; !step.done; step = steps.next()) count++;
  expect(count).toBe(expected);
  expect(gunzipSync(step.value).equals(text)).toBe(true);
});

test('gzip is chosen only if it ranks above plain text', () => {
  const asking = ['gzip', 'br, gzip;q=0.1', 'identity;q=0.5, gzip'];
  const others = [undefined, '*', 'gzip;q=0', 'gzip, identity', 'gzip;q=x'];
  expect([...asking, ...others].filter(prefersGzip)).toEqual(asking);
});
