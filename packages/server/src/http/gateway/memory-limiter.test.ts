import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { ResponseMemoryLimiter } from './memory-limiter.ts';

test('a crowd of ranges that end at once: each has its turn, whatever their number', () => {
  const limiter = new ResponseMemoryLimiter(new SimEnv(1));
  // These wait for a quorum, say.
  for (let index = 0; index < 8; index++) limiter.enter(() => {});
  let started = 0;
  const crowd = 20_000;
  for (let index = 0; index < crowd; index++) {
    limiter.enter(() => {
      started++;
      limiter.leave();
    });
  }
  expect(started).toBe(0);
  limiter.leave();
  expect(started).toBe(crowd);
});

test('no more than eight run, those that wait in order', () => {
  const limiter = new ResponseMemoryLimiter(new SimEnv(1));
  const started: number[] = [];
  for (let index = 0; index < 12; index++) limiter.enter(() => started.push(index));
  expect(started).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
  limiter.leave();
  limiter.leave();
  expect(started).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
});

test('an excess is shed by disconnecting those that have stalled longest, and no more of them', () => {
  const env = new SimEnv(1);
  const limiter = new ResponseMemoryLimiter(env);
  const disconnected: string[] = [];
  const hold = (name: string) => limiter.hold(10 * 1024 * 1024, () => disconnected.push(name));
  hold('reading');
  const [slow, stalled] = [hold('slow'), hold('stalled')];
  stalled.blocked();
  env.advance(1);
  slow.blocked();
  limiter.shedExcess();
  expect(disconnected).toEqual([]);
  hold('new');
  limiter.shedExcess();
  expect(disconnected).toEqual(['stalled']);
});

test('while the held responses are within the limit, one range runs however large the last was', () => {
  const limiter = new ResponseMemoryLimiter(new SimEnv(1));
  const bytes = 20 * 1024 * 1024;
  limiter.recordSize(bytes);
  limiter.hold(bytes, () => {});
  let started = 0;
  for (let index = 0; index < 2; index++) limiter.enter(() => started++);
  expect(started).toBe(1);
  limiter.hold(bytes, () => {});
  limiter.leave();
  expect(started).toBe(1);
});

test('a task whose caller goes while it waits leaves the queue, and one that runs keeps its place', async () => {
  const limiter = new ResponseMemoryLimiter(new SimEnv(1), 1);
  const cancels: (() => void)[] = [];
  const caller = { onCancel: (listener: () => void) => void cancels.push(listener) };
  const first = Promise.withResolvers<void>();
  const running = limiter.run(() => first.promise, caller);
  const waiting = limiter.run(() => expect.unreachable(), caller);
  for (const cancel of cancels) cancel();
  await waiting;
  expect(limiter.isFull).toBe(true);
  first.resolve();
  await running;
  expect(limiter.isFull).toBe(false);
});
