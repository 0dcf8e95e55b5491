import { expect, test, vi } from 'vitest';
import { FIRST_SCRUB_AFTER_MS, SCRUB_PERIOD_MS, Scrubber } from './scrubber.ts';

test('a scrub begins late, takes a step a second, and rests after each pass', () => {
  let nowMs = 0;
  const stepsAtMs: number[] = [];
  const log = vi.fn();
  const scrubber = new Scrubber(
    { scrub: (_, done) => done(null, stepsAtMs.push(nowMs) % 2 === 0) },
    { monotonicMs: () => nowMs, log: { log } },
  );
  for (; nowMs < 1.5 * SCRUB_PERIOD_MS; nowMs += 500) scrubber.tick(nowMs);
  const sinceFirstMs = stepsAtMs.map((ms) => ms - FIRST_SCRUB_AFTER_MS);
  expect(sinceFirstMs).toEqual([0, 1_000, SCRUB_PERIOD_MS + 1_000, SCRUB_PERIOD_MS + 2_000]);
  expect(log).toHaveBeenCalledTimes(2);
});

test('a step that waits for its turn is not asked for again', () => {
  const scrub = vi.fn();
  const scrubber = new Scrubber({ scrub }, { monotonicMs: () => 0, log: { log() {} } });
  for (const nowMs of [1, 2, 3]) scrubber.tick(nowMs * FIRST_SCRUB_AFTER_MS);
  expect(scrub).toHaveBeenCalledOnce();
});
