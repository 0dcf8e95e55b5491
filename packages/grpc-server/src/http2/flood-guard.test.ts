import { expect, test } from 'vitest';
import { defaultLimits } from '../limits.ts';
import { FloodGuard, TokenBucket } from './flood-guard.ts';

/** How often `take` succeeds in a row, up to 1,000 times. */
const countOf = (take: () => boolean): number => Array.from({ length: 1_000 }).findIndex(() => !take());

test('time and sent frames earn their tokens once, and never more than a burst', () => {
  const bucket = new TokenBucket({ burst: 10, perSecond: 2, perSentFrame: 1 }, 0);
  const drain = (nowMs: number, sentFrames: number) => countOf(() => bucket.take(nowMs, sentFrames));
  expect([drain(0, 0), drain(1_000, 0), drain(1_000, 3), drain(1e9, 3)]).toEqual([10, 2, 3, 10]);
});

test("a connection may reset a few streams after others have used up the server's budget", () => {
  const shared = new TokenBucket({ burst: 100, perSecond: 0 }, 0);
  const resetsOf = (guard: FloodGuard) => countOf(() => guard.takeReset(0, 0));
  expect([1, 2].map(() => resetsOf(new FloodGuard(defaultLimits, shared, 0)))).toEqual([100, 20]);
});
