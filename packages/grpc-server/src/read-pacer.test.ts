import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { InputBudget } from './input-budget.ts';
import { ReadPacer } from './read-pacer.ts';

const LARGE = Buffer.alloc(64 * 1024);
const SMALL = Buffer.alloc(100);

/** Sockets that share a budget. Handling one large chunk uses it up. */
function world() {
  const deferred: (() => void)[] = [];
  const handled: string[] = [];
  const clock = { nowMs: 0 };
  const budget = new InputBudget({
    monotonicMs: () => clock.nowMs,
    afterPoll: (callback) => deferred.push(callback),
  });
  function socket(name: string): Readable {
    const stream = new Readable();
    stream.push = (chunk) => {
      if (chunk === LARGE) clock.nowMs += 1_000;
      return handled.push(name) > 0;
    };
    ReadPacer.attach(stream, budget);
    return stream;
  }
  /** Returns who was served in the turn. */
  function endTurn(): string {
    for (const callback of deferred.splice(0)) callback();
    return handled.splice(0).join('');
  }
  return { socket, endTurn, clock };
}

test('busy sockets take turns, and a light one never waits for them', () => {
  const { socket, endTurn } = world();
  const busy = [...'abcd'].map(socket);
  const light = socket('.');
  for (const one of busy) one.push(LARGE);
  expect(endTurn()).toBe('ab');
  busy[0]!.push(LARGE);
  for (let turn = 0; turn < 100; turn++) {
    busy[(turn + 1) % 4]!.push(LARGE);
    light.push(SMALL);
    expect(endTurn()).toBe(`.${'cdab'[turn % 4]}`);
  }
});

test('many small chunks count like a large one', () => {
  const { socket } = world();
  socket('a').push(LARGE);
  const small = socket('b');
  expect(Array.from({ length: 100 }, () => small.push(Buffer.alloc(1)))).toContain(false);
});

test('the work that a chunk leaves to promises is charged, and other work is not', async () => {
  const { socket, clock } = world();
  const one = socket('a');
  const cheap = Buffer.from(LARGE);
  one.push(cheap);
  await setImmediate();
  clock.nowMs += 1_000;
  expect(one.push(cheap)).toBe(true);
  for (let step = 0; step < 5; step++) await null;
  clock.nowMs += 1_000;
  await setImmediate();
  expect(one.push(cheap)).toBe(false);
});

test('a socket that closes while it waits gets nothing, and holds nobody up', () => {
  const { socket, endTurn } = world();
  const sockets = [...'abc'].map(socket);
  for (const one of sockets) one.push(LARGE);
  sockets[1]!.destroy();
  expect(endTurn()).toBe('ac');
});
