import { expect, test } from 'vitest';
import { newCounters } from '../stats.ts';
import { MessageReader } from './message.ts';

test('messages that are not taken are not copied again for each further byte', () => {
  const reader = new MessageReader(1_000, 1_000_000, newCounters());
  const buffers = new Set<Buffer | null>();
  // Five zeros are an empty message.
  for (let count = 0; count < 10_000; count++) {
    reader.feed(Buffer.of(0), 0, 1);
    reader.keep();
    buffers.add(reader.memory);
  }
  expect(reader.held).toBe(10_000);
  expect(buffers.size).toBeLessThan(30);
});
