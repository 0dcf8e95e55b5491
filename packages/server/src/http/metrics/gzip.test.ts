import { expect, test } from 'vitest';
import { prefersGzip } from './gzip.ts';

test('gzip is chosen only if it ranks above plain text', () => {
  const asking = ['gzip', 'br, gzip;q=0.1', 'identity;q=0.5, gzip'];
  const others = [undefined, '*', 'gzip;q=0', 'gzip, identity', 'gzip;q=x'];
  expect([...asking, ...others].filter(prefersGzip)).toEqual(asking);
});
