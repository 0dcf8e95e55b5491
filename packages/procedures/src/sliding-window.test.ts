import { Random } from '@quorate/testing';
import { expect, test } from 'vitest';
import { admit, formatWindow, parseWindow, type Rate, type WindowClock } from './sliding-window.ts';

function limiterOf(rate: Rate) {
  let text = '';
  return (count: number, timeMs: number, clock: WindowClock = 'members', cost = 1) => {
    const now = { earliestMs: timeMs, latestMs: timeMs };
    const { admission, buckets } = admit(parseWindow(text, clock, rate, now), rate, count, now, cost);
    if (buckets !== null) text = formatWindow(clock, buckets);
    return { ...admission, bytes: text.length };
  };
}

test('no window has more than the limit, and a call is refused only if one slightly longer is full', () => {
  const random = new Random(process.env.QUORATE_SEED ?? 1, 'ledger');
  for (let round = 0; round < 50; round++) {
    const rate = { limit: 1 + random.int(200), perMs: 1 + random.int(5_000) };
    const take = limiterOf(rate);
    const admittedMs: number[] = [];
    for (
      let step = 0, timeMs = 1e12;
      step < 200;
      step++, timeMs += random.int(Math.ceil(rate.perMs / 10) + 1)
    ) {
      const count = 1 + random.int(10);
      const { admitted, bytes } = take(count, timeMs);
      admittedMs.push(...Array<number>(admitted).fill(timeMs));
      const within = (spanMs: number) => admittedMs.filter((each) => each > timeMs - spanMs).length;
      expect(within(rate.perMs)).toBeLessThanOrEqual(rate.limit);
      if (admitted < count) expect(within(1.05 * rate.perMs + 1)).toBeGreaterThanOrEqual(rate.limit);
      expect(bytes).toBeLessThan(500);
    }
  }
});

test('a call gets all of its cost or nothing, and has room exactly when its refusal said', () => {
  const random = new Random(process.env.QUORATE_SEED ?? 1, 'costs');
  for (let round = 0; round < 50; round++) {
    const rate = { limit: 1 + random.int(50), perMs: 1 + random.int(5_000), fixed: random.chance(0.5) };
    const take = limiterOf(rate);
    for (let step = 0, timeMs = 1e12; step < 50; step++, timeMs += random.int(Math.ceil(rate.perMs / 5))) {
      const cost = 1 + random.int(rate.limit);
      const { admitted, remaining, resetAfterMs } = take(1, timeMs, 'members', cost);
      if (admitted === cost) continue;
      expect([admitted, remaining < cost]).toEqual([0, true]);
      timeMs += Number(resetAfterMs);
      expect([-1, 0].map((shiftMs) => take(1, timeMs + shiftMs, 'members', cost).admitted)).toEqual([
        0,
        cost,
      ]);
    }
  }
});

test('there is room exactly when the refusal said', () => {
  const take = limiterOf({ limit: 2, perMs: 1_000 });
  take(1, 0);
  take(1, 500);
  expect(take(1, 600)).toMatchObject({ admitted: 0, resetAfterMs: 400n });
  expect([take(2, 999).admitted, take(2, 1_000).admitted]).toEqual([0, 1]);
});

test('an entry with an earlier time, or with another clock, frees nothing', () => {
  const take = limiterOf({ limit: 2, perMs: 1_000 });
  take(1, 900);
  take(1, 100);
  expect([take(1, 1_500).admitted, take(1, 1e9, 'lease').admitted, take(2, 1_900).admitted]).toEqual([
    0, 0, 2,
  ]);
});
