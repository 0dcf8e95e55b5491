import { expect, test } from 'vitest';
import { ByteReader, ByteWriter } from './bytes.ts';

function base128(value: bigint): number[] {
  return value < 128n ? [Number(value)] : [Number(value % 128n) + 128, ...base128(value / 128n)];
}

test('64-bit numbers of every length are written and read in base 128', () => {
  for (let bits = 0n; bits < 64n; bits++) {
    for (const value of [1n << bits, (2n << bits) - 1n, 0xfedc_ba98_7654_3210n >> bits]) {
      const writer = new ByteWriter(0);
      writer.varint64(value);
      expect([...writer.finish()]).toEqual(base128(value));
      expect(new ByteReader(Uint8Array.from(base128(value))).varint64()).toBe(value);
    }
  }
});
