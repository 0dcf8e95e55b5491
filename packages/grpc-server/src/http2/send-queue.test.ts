import { describe, expect, test, vi } from 'vitest';
import type { Counters } from '../stats.ts';
import { FrameWriter } from './frame-writer.ts';
import { SendQueue, type SendQueueHost } from './send-queue.ts';
import { Stream, type StreamHost } from './stream.ts';

const HOST: SendQueueHost = { currentMs: () => 1, wantFlush() {}, sentEnd() {}, writeTrailers() {} };

const newQueue = (writer = new FrameWriter()) =>
  new SendQueue(HOST, writer, { queuedResponseBytes: 0 } as Counters, 65_536);

test.each([
  ['its own window', 0, () => {}],
  ["the connection's window", 65_535, (queue: SendQueue) => queue.window.consume(65_535)],
  ['the socket', 65_535, (queue: SendQueue) => Object.assign(queue, { blocked: true })],
])(
  'what a stream keeps alive while it waits for %s is little more than it counts',
  (_, windowBytes, hinder) => {
    const queue = newQueue();
    const stream = new Stream({} as StreamHost, 1, windowBytes, 0);
    hinder(queue);
    const slab = new Uint8Array(65_536);
    queue.message(stream, 0, slab.subarray(0, 10));
    queue.message(stream, 0, slab.subarray(0, 3_000));
    queue.parts(stream, [slab.subarray(0, 10), slab.subarray(0, 3_000)], 3_010);
    expect(stream.queue.reduce((sum, { buffer }) => sum + buffer.byteLength, 0)).toBe(stream.queuedBytes);
  },
);

test('many small messages that wait share a few buffers, which are dropped once they are sent', () => {
  const queue = newQueue();
  const stream = new Stream({} as StreamHost, 1, 0, 0);
  const buffers = () => [...new Set(stream.queue.map(({ buffer }) => buffer))];
  const expected: number[] = [];
  for (let index = 0; index < 500; index++) {
    const value = Array(index % 100).fill(index % 256);
    queue.parts(stream, [Uint8Array.of(7), Uint8Array.from(value)], 1 + value.length);
    expected.push(0, 0, 0, 0, 1 + value.length, 7, ...value);
    expect(buffers().reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(
      3 * stream.queuedBytes,
    );
  }
  expect([...Buffer.concat(stream.queue)]).toEqual(expected);
  expect(buffers().length).toBeLessThan(20);
  stream.sendWindow.increase(65_535);
  queue.windowOpened(stream);
  queue.fill();
  expect(stream).toMatchObject({ queuedBytes: 0, spare: null });
});

test('messages that had to wait share no DATA frame, and are split only by its size or the window', () => {
  const writer = new FrameWriter();
  const queue = newQueue(writer);
  const stream = new Stream({} as StreamHost, 1, 0, 0);
  for (const length of [0, 10, 20_000, 10_000, 10_000]) queue.message(stream, 0, new Uint8Array(length));
  queue.parts(stream, [new Uint8Array(10), new Uint8Array(3_000)], 3_010);
  queue.parts(stream, [new Uint8Array(10), new Uint8Array(20)], 30);
  const dataHeader = vi.spyOn(writer, 'dataHeader');
  for (const windowBytes of [7, 60_000]) {
    stream.sendWindow.increase(windowBytes);
    queue.windowOpened(stream);
    queue.fill();
  }
  const lengths = dataHeader.mock.calls.map(([, length]) => length);
  expect(lengths).toEqual([5, 2, 13, 16_384, 3_621, 10_005, 10_005, 3_015, 35]);
});

test('small responses pass a crowd of large ones, but do not starve it', () => {
  const writer = new FrameWriter();
  const queue = newQueue(writer);
  const respond = (id: number, bytes: number) =>
    queue.message(new Stream({} as StreamHost, id, 65_535, 0), 0, new Uint8Array(bytes));
  queue.window.consume(65_535);
  for (let i = 0; i < 100; i++) respond(1 + 2 * i, 50_000);
  for (let i = 0; i < 100; i++) respond(1_001 + 2 * i, 1_019);
  const dataHeader = vi.spyOn(writer, 'dataHeader');
  queue.window.increase(1 << 20);
  queue.fill();
  const order = dataHeader.mock.calls.map(([id]) => (id > 1_000 ? 's' : 'L')).join('');
  expect(order).toMatch(/^s{64}Ls{36}L+$/);
});

test('a reserved response adds to the backlog when it is announced, and not again when it arrives', () => {
  const queue = newQueue();
  const stream = new Stream({} as StreamHost, 1, 65_535, 0);
  queue.reserve(stream, 50_000);
  expect(queue.takeGainedBytes()).toBe(-50_000);
  queue.message(stream, 0, new Uint8Array(50_000));
  queue.reserve(stream, 0);
  queue.fill();
  expect(queue.takeGainedBytes()).toBe(50_005);
});

describe('what counts towards the memory of the server', () => {
  function begin() {
    const counters = { queuedResponseBytes: 0 } as Counters;
    const queue = new SendQueue(HOST, new FrameWriter(), counters, 65_536);
    const stream = new Stream({} as StreamHost, 1, 0, 0);
    const countedAfter = (windowBytes: number): number => {
      stream.sendWindow.increase(windowBytes);
      queue.windowOpened(stream);
      queue.fill();
      return counters.queuedResponseBytes;
    };
    return { counters, queue, stream, countedAfter };
  }

  test('is each message in full, until its last byte has gone', () => {
    const { queue, stream, countedAfter } = begin();
    queue.message(stream, 0, new Uint8Array(39_995));
    queue.parts(stream, [new Uint8Array(9_995), new Uint8Array(10_000)], 19_995);
    expect([0, 30_000, 9_999, 2, 19_999].map(countedAfter)).toEqual([60_000, 60_000, 60_000, 20_000, 0]);
  });

  test('is nothing of a stream that was closed within a message', () => {
    const { counters, queue, stream, countedAfter } = begin();
    queue.message(stream, 0, new Uint8Array(39_995));
    countedAfter(30_000);
    queue.drop(stream);
    expect(counters.queuedResponseBytes).toBe(0);
  });

  test('is only the unsent part of a body, which may never end', () => {
    const { queue, stream, countedAfter } = begin();
    queue.bytes(stream, new Uint8Array(20_000));
    queue.bytes(stream, new Uint8Array(20_000));
    expect([30_000, 10_000].map(countedAfter)).toEqual([10_000, 0]);
  });
});
