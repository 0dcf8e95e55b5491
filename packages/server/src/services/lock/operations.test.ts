import { expect, test } from 'vitest';
import { queuePrefix, queueRangeEnd } from './operations.ts';

test("a queue's bounds have memory of their own, since its waiters keep them", () => {
  const prefix = queuePrefix(Buffer.from('jobs'));
  const bounds = [prefix, queueRangeEnd(prefix)];
  expect(bounds.map(({ buffer }) => Buffer.from(buffer).toString())).toEqual(['jobs/', 'jobs0']);
});
