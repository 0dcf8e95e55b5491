import { expect, test } from 'vitest';
import { AcceptShare } from './accept-share.ts';

const ACCEPT_MS = 0.25;

/** An event loop that accepts one connection in a turn, beside work that is due in every turn. */
class BusyLoop {
  readonly share = new AcceptShare(this);
  backlog = 0;
  nowMs = 0;
  /** When each run of the work began. */
  readonly workedMs: number[] = [];
  #due: (() => void)[] = [];

  constructor(workMs: number) {
    const work = (): void => {
      this.workedMs.push(this.nowMs);
      this.nowMs += workMs;
      this.share.afterPoll(work);
    };
    this.share.afterPoll(work);
  }

  monotonicMs(): number {
    return this.nowMs;
  }

  afterPoll(callback: () => void): void {
    this.#due.push(callback);
  }

  turn(): void {
    if (this.backlog > 0) {
      this.backlog--;
      this.share.accepted();
      this.nowMs += ACCEPT_MS;
    }
    for (const callback of this.#due.splice(0)) callback();
  }

  drain(connections: number): void {
    this.backlog = connections;
    while (this.backlog > 0) this.turn();
  }

  /** The longest time from the start of one run to the next. */
  get longestCycleMs(): number {
    return Math.max(...this.workedMs.slice(1).map((atMs, index) => atMs - this.workedMs[index]!));
  }
}

test.each([2, 8])('connections and work of %i ms a turn each get about half of the time', (workMs) => {
  const loop = new BusyLoop(workMs);
  loop.drain(3_000);
  expect((3_000 * ACCEPT_MS) / loop.nowMs).toBeCloseTo(0.5, 1);
  expect(loop.longestCycleMs).toBeLessThanOrEqual(2 * workMs + ACCEPT_MS);
});

test('long turns do not make the holds long', () => {
  const loop = new BusyLoop(500);
  loop.drain(3_000);
  expect(loop.longestCycleMs).toBe(510 + ACCEPT_MS);
});

test('on a member with little to do, a flood holds nothing back', () => {
  const loop = new BusyLoop(0.01);
  loop.drain(3_000);
  expect(loop.longestCycleMs).toBeCloseTo(ACCEPT_MS + 0.01);
});

test('time that is not spent on held work, as on handshakes, earns no hold', () => {
  const loop = new BusyLoop(0);
  for (let connection = 0; connection < 10; connection++) {
    loop.drain(1);
    loop.nowMs += 5;
  }
  expect(loop.workedMs).toHaveLength(10);
});

test('a single connection delays the work by one poll, and keeps its order', () => {
  const loop = new BusyLoop(8);
  loop.drain(1);
  const seen: string[] = [];
  loop.share.afterPoll(() => seen.push('before'));
  loop.drain(1);
  loop.share.afterPoll(() => seen.push('after'));
  expect(seen).toEqual([]);
  loop.turn();
  expect(seen).toEqual(['before', 'after']);
});

test('a poll that is long with the requests of others does not use up the hold', () => {
  const loop = new BusyLoop(8);
  loop.drain(1);
  loop.share.accepted();
  loop.nowMs += 50;
  loop.drain(20);
  expect(loop.workedMs).toHaveLength(1);
});
