import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { type Tick, Ticker } from './ticker.ts';

function started() {
  const env = new SimEnv(1);
  const ticks: Tick[] = [];
  const ticker = new Ticker(env, 100, (tick) => ticks.push(tick));
  ticker.start();
  /** One character for each tick in that time: `x` if raft is told of it. */
  const during = (durationMs: number): string => {
    env.advance(durationMs);
    return ticks
      .splice(0)
      .map(({ isSkipped }) => (isSkipped ? '.' : 'x'))
      .join('');
  };
  return { ticker, during };
}

test('a slowed clock gives the overdue tick, then skips two in three, and recovers', () => {
  const { ticker, during } = started();
  expect(during(200)).toBe('xx');
  ticker.slowFor(500);
  expect(during(900)).toBe('x..x..xxx');
});

test('slow periods add up to 30 s at most', () => {
  const { ticker, during } = started();
  ticker.slowFor(20_000);
  ticker.slowFor(20_000);
  expect(during(30_300)).toBe(`${'x..'.repeat(100)}xxx`);
});

test('a stopped clock is silent', () => {
  const { ticker, during } = started();
  ticker.stop();
  expect(during(1_000)).toBe('');
});
