import { expect, test } from 'vitest';
import { readVarint64, varintBytes64, varintEnd, writeVarint64 } from './varint.ts';

function byDefinition(value: bigint): number[] {
  return value < 128n ? [Number(value)] : [Number(value % 128n) + 128, ...byDefinition(value / 128n)];
}

test('a 64-bit number of any length and sign is written as protobuf defines, and read back', () => {
  for (let bits = 0n; bits <= 64n; bits++) {
    for (const unsigned of [2n ** bits - 1n, 2n ** bits / 2n, 0xdb97_530e_ca86_421fn >> bits]) {
      const value = BigInt.asIntN(64, unsigned);
      const bytes = new Uint8Array(12).fill(255);
      const end = writeVarint64(bytes, 1, value);
      expect([...bytes.subarray(1, end)]).toEqual(byDefinition(unsigned));
      expect(varintBytes64(value)).toBe(end - 1);
      expect([readVarint64(bytes, 1), varintEnd]).toEqual([value, end]);
    }
  }
});
