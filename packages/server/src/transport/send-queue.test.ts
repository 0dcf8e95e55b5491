import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { FRAME_HEADER_BYTES } from './frames.ts';
import { SendQueue } from './send-queue.ts';

const message = (label: number, length = 5) => Buffer.alloc(length, label);
const labels = (queue: SendQueue) => queue.take(Number.POSITIVE_INFINITY).map((bytes) => bytes[0]);
/** Room for that many messages of five bytes. */
const roomFor = (count: number) => count * (5 + FRAME_HEADER_BYTES);

test('messages come out in order, in batches of about a size and of at least one', () => {
  const queue = new SendQueue(roomFor(10));
  for (let label = 1; label <= 5; label++) expect(queue.push(message(label))).toBe(true);
  expect(queue.take(roomFor(2)).map((bytes) => bytes[0])).toEqual([1, 2]);
  expect(queue.take(1).map((bytes) => bytes[0])).toEqual([3]);
  expect(labels(queue)).toEqual([4, 5]);
  expect(queue.isEmpty).toBe(true);
});

test('what does not fit is dropped and counted', () => {
  const queue = new SendQueue(roomFor(2));
  expect([1, 2, 3].map((label) => queue.push(message(label)))).toEqual([true, true, false]);
  expect(labels(queue)).toEqual([1, 2]);
});

test('each message is either dropped or comes out, in order', async () => {
  const step = fc.record({
    length: fc.integer({ min: 1, max: 60 }),
    take: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100 }), (steps) => {
      const queue = new SendQueue(200);
      const out: number[] = [];
      let dropped = 0;
      const take = () => out.push(...queue.take(50).map((bytes) => (bytes as Buffer).readUInt8()));
      for (const [number, { length, take: takes }] of steps.entries()) {
        if (!queue.push(message(number, length))) dropped++;
        if (takes) take();
      }
      while (!queue.isEmpty) take();
      expect(out).toEqual(out.toSorted((a, b) => a - b));
      expect(out.length + dropped).toBe(steps.length);
    }),
  );
});
