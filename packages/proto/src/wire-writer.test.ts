/** 64-bit varints around every length boundary. */
import { expect, it } from 'vitest';
import { WireReader } from './wire-reader.ts';
import { sizeUint64, WireWriter } from './wire-writer.ts';

it('a 64-bit value of either sign takes the announced bytes and reads back', () => {
  for (let power = 1n; power < 2n ** 64n; power *= 2n) {
    for (const value of [power - 1n, power, power + power / 3n, -power]) {
      const writer = new WireWriter(sizeUint64(value));
      writer.uint64(value);
      expect(writer.position).toBe(writer.buffer.length);
      expect(new WireReader(writer.buffer).uint64Exact()).toBe(BigInt.asUintN(64, value));
    }
  }
});
