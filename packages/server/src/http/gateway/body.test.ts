import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { BodyBuffer, ByteBudget, ObjectSplitter, readBody } from './body.ts';

const OBJECTS = [
  '{"a":"}\\"\\\\{","b":[1,{"x":"\\\\"}]}',
  '{}',
  '{"é":"€😀]"}',
  `{"k":"${'y'.repeat(300)}"}`,
];

test.each([1, 2, 3, 7, 64, 100_000])('objects in parts of %i bytes', (partBytes) => {
  const bytes = Buffer.from(` \n${OBJECTS.join(' \n')}${OBJECTS.join('')} `);
  const splitter = new ObjectSplitter(1_000);
  const found: string[] = [];
  for (let at = 0; at < bytes.length; at += partBytes) {
    splitter.feed(bytes.subarray(at, at + partBytes));
    for (let value = splitter.next(); value !== null; value = splitter.next()) found.push(value);
  }
  expect(found).toEqual([...OBJECTS, ...OBJECTS]);
  expect(splitter.isIncomplete).toBe(false);
});

test('a large object that goes on byte by byte: each byte is looked at once', () => {
  const splitter = new ObjectSplitter(4_000_000);
  splitter.feed(Buffer.from(`{"a":"${'x'.repeat(2_000_000)}`));
  expect(splitter.next()).toBeNull();
  const byte = Buffer.from('y');
  // A parser that rescanned the body for every byte would time out here.
  for (let count = 0; count < 200_000; count++) {
    splitter.feed(byte);
    if (splitter.next() !== null) expect.fail('it has not ended');
  }
  expect(splitter.isIncomplete).toBe(true);
  splitter.feed(Buffer.from('"}'));
  expect(splitter.next()).toHaveLength(2_200_008);
});

test('an object that is too long is refused while it comes', () => {
  const splitter = new ObjectSplitter(10);
  splitter.feed(Buffer.from('{"a":"12'));
  expect(splitter.next()).toBeNull();
  splitter.feed(Buffer.from('345'));
  expect(() => splitter.next()).toThrow('request body is too large');
});

test('case-66 a body in chunks of one byte takes the room of its bytes, not of its chunks', () => {
  const body = new BodyBuffer();
  const text = '{"é":"€😀"}'.repeat(10_000);
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at++) {
    body.add(bytes.subarray(at, at + 1));
    if (body.capacityBytes > 2 * body.length) expect.fail('more than twice its length is held');
  }
  body.add(Buffer.alloc(0));
  expect(body.text()).toBe(text);
});

test('unfinished bodies share a room; one that finds none is refused and gives back what it had', async () => {
  const budget = new ByteBudget();
  const env = new SimEnv(1, 0);
  const bodyBytes = 3_000_000;
  const outcomes: (string | null)[] = [];
  const bodies = Array.from({ length: 30 }, () => {
    const body = Object.assign(new PassThrough({ highWaterMark: 2 * bodyBytes }), { headers: {} });
    readBody(body as never, bodyBytes, budget, env as never, (problem) => outcomes.push(problem));
    return body;
  });
  for (const body of bodies) body.write(Buffer.alloc(bodyBytes, 32));
  await expect.poll(() => outcomes.length).toBe(30 - Math.floor((64 * 1024 * 1024) / bodyBytes));
  expect(new Set(outcomes)).toEqual(new Set(['over-budget']));
  for (const body of bodies) body.end();
  await expect.poll(() => outcomes.length).toBe(30);
  expect(budget.take(64 * 1024 * 1024)).toBe(true);
});

/** Requests that declare their length and share a budget. */
function uploads() {
  const budget = new ByteBudget();
  const env = new SimEnv(1, 0);
  const outcomes: (string | number)[] = [];
  function upload(bytes: number, httpVersionMajor = 1): PassThrough {
    const headers = { 'content-length': String(bytes) };
    const body = Object.assign(new PassThrough(), { headers, httpVersionMajor, socket: { writable: true } });
    readBody(body as never, bytes, budget, env as never, (problem, text) =>
      outcomes.push(problem ?? text.length),
    );
    return body;
  }
  return { env, outcomes, upload };
}

test('a burst of large bodies takes turns, however long it lasts', async () => {
  const { env, outcomes, upload } = uploads();
  const content = Buffer.alloc(3_000_000, 32);
  const bodies = Array.from({ length: 40 }, () => upload(content.length));
  for (const body of bodies) body.write(content);
  for (const body of bodies) {
    await setImmediate();
    env.advance(1_000);
    body.end();
  }
  await setImmediate();
  env.advance(1_000);
  await expect.poll(() => outcomes).toEqual(bodies.map(() => content.length));
});

test('bodies that are declared and never sent delay large ones briefly, and small ones not at all', async () => {
  const { env, outcomes, upload } = uploads();
  const silent = Array.from({ length: 100 }, () => upload(3_000_000));
  for (const body of silent.slice(50)) body.destroy();
  await expect.poll(() => outcomes.length).toBe(50);
  for (const bytes of [100_000, 100]) upload(bytes).end(Buffer.alloc(bytes));
  await setImmediate();
  expect(outcomes.slice(50)).toEqual([100]);
  env.advance(5_000);
  await setImmediate();
  env.advance(100);
  await expect.poll(() => outcomes.slice(50)).toEqual([100, 100_000]);
});

test.each([12, 100])('the claims of %i silent bodies are written off, and only once', async (count) => {
  const { env, outcomes, upload } = uploads();
  const silent = Array.from({ length: count }, () => upload(3_000_000));
  env.advance(5_000);
  upload(100_000).end(Buffer.alloc(100_000));
  await setImmediate();
  expect(outcomes).toEqual([100_000]);

  for (const body of silent) body.destroy();
  await setImmediate();
  const burst = Array.from({ length: 20 }, () => upload(3_000_000));
  expect(burst.filter((body) => body.readableFlowing)).toHaveLength(12);
});

test('only so many bodies wait; further ones count against the budget', async () => {
  const { outcomes, upload } = uploads();
  for (let count = 0; count < 12; count++) upload(3_000_000);
  const content = Buffer.alloc(128 * 1024);
  const [waiting, inBudget] = [256, 512];
  for (let count = 0; count < waiting + inBudget + 4; count++) upload(3_000_000).write(content);
  await setImmediate();
  expect(outcomes).toEqual(Array(4).fill('over-budget'));
});

test('unfinished HTTP/2 bodies count against the budget, however long the queue is', async () => {
  const { outcomes, upload } = uploads();
  for (let count = 0; count < 20; count++) upload(3_000_000);
  const content = Buffer.alloc(256 * 1024);
  for (let count = 0; count < 260; count++) upload(3_000_000, 2).write(content);
  await setImmediate();
  expect(outcomes).toEqual(Array(4).fill('over-budget'));
});

test('a complete HTTP/2 body does not wait, since its request could be cancelled unnoticed', async () => {
  const { outcomes, upload } = uploads();
  for (let count = 0; count < 20; count++) upload(3_000_000);
  upload(100_000, 2).end(Buffer.alloc(100_000));
  await setImmediate();
  expect(outcomes).toEqual([100_000]);
});

test.each([
  ['white space', ' '.repeat(500_000)],
  ['a large object', JSON.stringify({ key: 'k'.repeat(500_000) })],
])('the start of an object does not keep %s before it alive', (_, before) => {
  const chunk = Buffer.from(`${before}{"create_request":{`);
  const usedBytes = () => {
    gc!();
    return process.memoryUsage().heapUsed;
  };
  const usedBefore = usedBytes();
  const splitters = Array.from({ length: 40 }, () => {
    const splitter = new ObjectSplitter(1_000_000);
    splitter.feed(chunk);
    splitter.next();
    return splitter;
  });
  expect(usedBytes() - usedBefore).toBeLessThan(10 * chunk.length);
  for (const splitter of splitters) {
    splitter.feed(Buffer.from('}}'));
    expect(splitter.next()).toBe('{"create_request":{}}');
  }
});

test('a budget has room for the largest body, also above its usual size', () => {
  const bytes = 100 * 1024 * 1024;
  expect(new ByteBudget().take(bytes)).toBe(false);
  expect(new ByteBudget(bytes).take(bytes)).toBe(true);
});
