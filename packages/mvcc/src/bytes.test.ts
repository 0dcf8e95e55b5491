import { expect, test } from 'vitest';
import { LONG_KEY_BYTES, matchLength } from './bytes.ts';

test.each([0, 1, 100, LONG_KEY_BYTES - 1, LONG_KEY_BYTES, 1_500])(
  'the first difference among %i bytes is found wherever it lies',
  (length) => {
    const content = Uint8Array.from({ length }, (_, at) => at % 251);
    // Different offsets into views with different offsets, between bytes that would match too.
    const a = Uint8Array.of(9, 9, 9, ...content, 7).subarray(1);
    const b = Uint8Array.of(9, 9, 9, 9, 9, 9, 9, 9, ...content, 7).subarray(3);
    expect(matchLength(a, 2, b, 5, length)).toBe(length);
    for (let at = length - 1; at >= 0; at--) {
      const alone = a.slice();
      alone[2 + at]! ^= 0x80;
      b[5 + at]! ^= 1;
      expect(matchLength(a, 2, b, 5, length)).toBe(at);
      expect(matchLength(a, 2, alone, 2, length)).toBe(at);
    }
  },
);
