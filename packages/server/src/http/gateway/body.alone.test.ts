import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { openAccounts } from '../../config/accounts.ts';
import { BodyBuffer, ObjectSplitter, readBody } from './body.ts';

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

/** Requests that declare their length and share a budget. */
function uploads() {
  const env = new SimEnv(1, 0);
  const memory = openAccounts(env, { maxRequestBytes: 1 });
  let remotePort = 0;
  const outcomes: (string | number)[] = [];
  function upload(bytes: number, httpVersionMajor = 1): PassThrough {
    const headers = { 'content-length': String(bytes) };
    const body = Object.assign(new PassThrough(), {
      headers,
      httpVersionMajor,
      socket: { writable: true, remoteAddress: '127.0.0.1', remotePort: ++remotePort },
    });
    readBody(body as never, bytes, memory, env as never, (problem, text) =>
      outcomes.push(problem ?? text.length),
    );
    return body;
  }
  return { env, outcomes, upload, memory };
}

test('a burst of large bodies takes turns, however long it lasts', async () => {
  const { env, outcomes, upload } = uploads();
  const part = Buffer.alloc(500_000, 32);
  const partsLeft = new Map(Array.from({ length: 40 }, () => [upload(6 * part.length), 6]));
  for (let step = 0; step < 100 && outcomes.length < partsLeft.size; step++) {
    for (const [body, left] of partsLeft) {
      if (!body.readableFlowing || left === 0) continue;
      partsLeft.set(body, left - 1);
      if (left > 1) body.write(part);
      else body.end(part);
    }
    await setImmediate();
    env.advance(900);
  }
  expect(outcomes).toEqual(Array(partsLeft.size).fill(6 * part.length));
});

test('bodies that are declared and never sent delay others of their size for a while, and no small one', async () => {
  const { env, outcomes, upload } = uploads();
  for (let count = 0; count < 30; count++) upload(3_000_000);
  for (const bytes of [3_000_000, 100_000, 100]) upload(bytes).end(Buffer.alloc(bytes));
  await setImmediate();
  expect(outcomes).toEqual([100_000, 100]);
  env.advance(5_000);
  await setImmediate();
  env.advance(100);
  expect(outcomes).toEqual([100_000, 100, 3_000_000]);
});

test.each([1, 2])('unfinished bodies of HTTP/%i are bounded, and give their room back', async (version) => {
  const { outcomes, upload, memory } = uploads();
  const content = Buffer.alloc(256 * 1024);
  const bodies = Array.from({ length: 600 }, () => upload(3_000_000, version));
  for (const body of bodies) body.write(content);
  await setImmediate();
  expect(new Set(outcomes)).toEqual(new Set(['over-budget']));
  expect(memory.http_requests.heldBytes).toBeLessThan(memory.http_requests.maxBytes);
  upload(10_000, version).end(Buffer.alloc(10_000));
  await setImmediate();
  expect(outcomes.at(-1)).toBe(10_000);
  for (const body of bodies) body.destroy();
  await setImmediate();
  expect([memory.http_requests.heldBytes, memory.uploads.heldBytes, memory.uploads.waiterCount]).toEqual([
    0, 0, 0,
  ]);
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
