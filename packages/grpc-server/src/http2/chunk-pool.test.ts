import { expect, it } from 'vitest';
import { ChunkPool } from './chunk-pool.ts';
import { FrameWriter } from './frame-writer.ts';

it('what was given back last is taken first, by size, and never out of a shared slab', () => {
  const pool = new ChunkPool();
  const [small, first, second] = [pool.take(1), pool.take(3_000), pool.take(4_096)];
  expect([small, first, second].map(({ length }) => length)).toEqual([512, 4_096, 4_096]);
  expect(first.buffer.byteLength).toBe(4_096);
  pool.release(first);
  pool.release(second);
  expect(pool.take(2_049)).toBe(second);
  expect(pool.take(2_049)).toBe(first);
  expect(pool.take(2_049)).not.toBe(first);
});

it('keeps a bounded amount', () => {
  const pool = new ChunkPool();
  const chunks = Array.from({ length: 40 }, () => pool.take(65_536));
  for (const chunk of chunks) pool.release(chunk);
  const again = new Set(Array.from({ length: 40 }, () => pool.take(65_536)));
  expect(chunks.filter((chunk) => again.has(chunk))).toHaveLength(16);
});

it('the memory of frames is used again once they have left, and not before', () => {
  const writer = new FrameWriter(new ChunkPool());
  const writes: { memory: ArrayBufferLike; onWritten: () => void }[] = [];
  const send = () => {
    writer.settingsAck();
    writer.flushTo({ write: ([piece], onWritten) => writes.push({ memory: piece!.buffer, onWritten }) > 0 });
    return writes.at(-1)!;
  };
  const first = send();
  expect(send().memory).not.toBe(first.memory);
  first.onWritten();
  expect(send().memory).toBe(first.memory);
});
