import { expect, test } from 'vitest';
import { viewOf, xxh32 } from './xxh32.ts';

const OFFSET = 5;
const bytes = Uint8Array.from({ length: 310 }, (_, at) => (at - OFFSET) * 37 + 11);

// The expected values are those of the reference library, libxxhash.
test.each([
  [0, 0, 0x02cc5d05],
  [3, 0, 0x4021af28],
  [15, 1, 0x47d52d07],
  [16, 0xffffffff, 0xec271498],
  [23, 0x9e3779b1, 0xb1f972d7],
  [300, 7, 0x51855ad3],
])('%i bytes with seed %i have the standard hash', (length, seed, expected) => {
  expect(xxh32(viewOf(bytes), OFFSET, OFFSET + length, seed) >>> 0).toBe(expected);
});
