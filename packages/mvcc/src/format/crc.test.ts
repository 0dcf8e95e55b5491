import { randomBytes } from 'node:crypto';
import { crc32c } from '@node-rs/crc32';
import { expect, test } from 'vitest';
import { BufferedCrc } from './crc.ts';

test('pieces of any size have the CRC of their concatenation', () => {
  const pieces = [0, 17, 65_519, 1, 65_536, 300, 65_537, 5].map((size) => randomBytes(size + 2));
  const crc = new BufferedCrc('key');
  for (const piece of pieces) crc.update(piece, 1, piece.length - 1);
  const whole = Buffer.concat([Buffer.from('key'), ...pieces.map((piece) => piece.subarray(1, -1))]);
  expect(crc.digest()).toBe(crc32c(whole));
});
