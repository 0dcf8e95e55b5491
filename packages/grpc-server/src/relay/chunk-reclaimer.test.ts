import { expect, test } from 'vitest';
import { ChunkReclaimer } from './chunk-reclaimer.ts';

function chunkReclaimer() {
  const turnEnds: (() => void)[] = [];
  const spent = new ChunkReclaimer((callback) => turnEnds.push(callback));
  const endTurn = () => {
    for (const callback of turnEnds.splice(0)) callback();
  };
  return { spent, endTurn, callbacks: turnEnds };
}

const KIB = 1024;

test('a large chunk is there until the turn ends, and gone then', () => {
  const { spent, endTurn, callbacks } = chunkReclaimer();
  const chunks = [Buffer.allocUnsafeSlow(64 * KIB), Buffer.allocUnsafeSlow(16 * KIB)];
  for (const chunk of chunks) spent.add(chunk);
  expect(callbacks).toHaveLength(1);
  expect(chunks.map((chunk) => chunk.length)).toEqual([64 * KIB, 16 * KIB]);
  endTurn();
  expect(chunks.map((chunk) => chunk.buffer.byteLength)).toEqual([0, 0]);

  // The next turn schedules a new end-of-turn callback.
  const next = Buffer.allocUnsafeSlow(64 * KIB);
  spent.add(next);
  endTurn();
  expect(next.buffer.byteLength).toBe(0);
});

test('what is small, or shares its memory with others, is left to the collector', () => {
  const { spent, callbacks } = chunkReclaimer();
  const shared = new ArrayBuffer(64 * KIB);
  spent.add(Buffer.allocUnsafeSlow(16 * KIB - 1));
  spent.add(Buffer.from(shared, 0, 32 * KIB));
  spent.add(Buffer.from(shared, 32 * KIB));
  expect(callbacks).toHaveLength(0);
});
