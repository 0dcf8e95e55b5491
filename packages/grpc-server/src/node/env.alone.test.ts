import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { nodeEnv } from './env.ts';

const DAY_MS = 86_400_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("a timer may be longer than Node's, and can be cancelled to the end", () => {
  const [kept, cancelled] = [vi.fn(), vi.fn()];
  nodeEnv.setTimer(60 * DAY_MS, kept);
  const timer = nodeEnv.setTimer(60 * DAY_MS, cancelled);
  vi.advanceTimersByTime(60 * DAY_MS - 1);
  expect(kept).not.toHaveBeenCalled();
  timer.cancel();
  vi.advanceTimersByTime(1);
  expect(kept).toHaveBeenCalledOnce();
  expect(cancelled).not.toHaveBeenCalled();
});
