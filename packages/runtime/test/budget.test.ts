import { expect, test, vi } from 'vitest';
import { Budget, type Reservation } from '../src/index.ts';

const MAX = 8_000_000;

function stage(maxStallMs?: number) {
  let nowMs = 0;
  const timers = new Set<{ atMs: number; callback: () => void }>();
  const setTimer = (delayMs: number, callback: () => void) => {
    const timer = { atMs: nowMs + delayMs, callback };
    timers.add(timer);
    return { cancel: () => void timers.delete(timer) };
  };
  const clock = { monotonicMs: () => nowMs, setTimer, afterPoll: (run: () => void) => void setTimer(0, run) };
  function advance(ms: number): void {
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs++)
      for (const timer of timers) if (timer.atMs <= nowMs && timers.delete(timer)) timer.callback();
  }
  const budget = new Budget(clock, { maxBytes: MAX, maxStallMs });
  const granted: string[] = [];
  function ask(name: string, peer: string, bytes: number, isReady = () => true): Reservation {
    const reservation = budget.open(peer);
    const onGranted = () => void granted.push(name);
    if (reservation.resizeOrWait(bytes, { peer, isReady, granted: onGranted })) onGranted();
    return reservation;
  }
  return { budget, advance, ask, granted, timers };
}

function fill(budget: Budget, owner: string, bytes: number): Reservation[] {
  const held: Reservation[] = [];
  for (;;) {
    const next = budget.tryReserve(owner, bytes);
    if (next === null) return held;
    held.push(next);
  }
}

test('one owner leaves room for the next, and large reservations leave room for small ones', () => {
  const { budget } = stage();
  expect(fill(budget, 'greedy', 200_000)).toHaveLength(30);
  expect(fill(budget, 'next', 200_000)).toHaveLength(4);
  for (let owner = 0; owner < 100; owner++) fill(budget, `${owner}`, 200_000);
  expect(fill(budget, 'small', 1_000).length).toBeGreaterThan(800);
  expect(budget.heldBytes).toBeLessThanOrEqual(MAX);
  expect(budget.refusals).toBe(103);
});

test('busy owners tend towards equal shares, whoever came first', () => {
  const { budget } = stage();
  const held = { first: fill(budget, 'first', 10_000), second: fill(budget, 'second', 10_000) };
  for (let round = 0; round < 2_000; round++) {
    for (const [owner, own] of Object.entries(held)) {
      own.shift()!.release();
      own.push(...fill(budget, owner, 10_000));
    }
    held.first.pop()!.release();
    held.second.push(...fill(budget, 'second', 10_000));
    held.first.push(...fill(budget, 'first', 10_000));
  }
  expect(held.first.length / held.second.length).toBeCloseTo(1, 1);
});

test('children share their parent, and each keeps an eighth of its size', () => {
  const { budget } = stage();
  const [one, other, counted] = [1, 2, 3].map(() => budget.child({ maxBytes: MAX }));
  fill(one!, 'a', 1_000);
  fill(other!, 'a', 1_000);
  expect(budget.heldBytes).toBeLessThanOrEqual(MAX);
  const late = budget.child({ maxBytes: MAX });
  counted!.include(() => 10 * MAX);
  expect(counted!.isFull).toBe(true);
  expect(late.tryReserve('a', 200_000)).toBeNull();
  expect(fill(late, 'a', 1_000).length).toBeGreaterThan(800);
});

test('a size beyond the budget is granted to one at a time, and others pass it', () => {
  const { budget, ask, granted, advance } = stage();
  const first = ask('huge', 'a', 5 * MAX);
  const second = ask('huge too', 'a', 5 * MAX);
  const short = ask('short', 'a', 100_000);
  advance(100);
  expect(granted).toEqual(['huge', 'short']);
  first.release();
  advance(1);
  expect(granted.at(-1)).toBe('huge too');
  for (const reservation of [first, second, short]) reservation.release();
  expect(budget.heldBytes).toBe(0);
});

test('connections take turns, and each is served in order', () => {
  const { ask, granted, advance } = stage();
  const asked = new Map(['x0', 'a1', 'a2', 'a3', 'b1', 'b2'].map((name) => [name, ask(name, name[0]!, MAX)]));
  for (let count = 1; count < asked.size; count++) {
    asked.get(granted.at(-1)!)!.release();
    advance(1);
  }
  expect(granted).toEqual(['x0', 'a1', 'b1', 'a2', 'b2', 'a3']);
});

test('a waiter that is not ready holds nobody up, and one that is released is forgotten', () => {
  const { ask, granted, advance, timers } = stage();
  let isReady = false;
  ask('slow', 'proxy', 1_000, () => isReady);
  ask('gone', 'proxy', 1_000).release();
  ask('quick', 'proxy', 1_000);
  advance(100);
  isReady = true;
  advance(100);
  expect(granted).toEqual(['quick', 'slow']);
  expect(timers.size).toBe(0);
});

test('a stalled reservation is evicted after its time, and only from a full budget', () => {
  const { budget, advance } = stage(1_000);
  const [stuck, moving] = [budget.open('a'), budget.open('b')];
  const [onStuck, onMoving] = [vi.fn(), vi.fn()];
  stuck.resize(MAX / 2);
  stuck.stalled(onStuck);
  advance(5_000);
  expect(onStuck).not.toHaveBeenCalled();
  moving.resize(MAX / 2);
  for (let step = 0; step < 5; step++) {
    moving.stalled(onMoving);
    advance(900);
    moving.progressed();
  }
  expect([onStuck.mock.calls.length, onMoving.mock.calls.length]).toEqual([1, 0]);
  expect(budget.heldBytes).toBe(MAX / 2);
});
