import { expect, test } from 'vitest';
import { copyInto, matchLength } from './bytes.ts';

test.each([0, 1, 100])('the first difference among %i bytes is found wherever it lies', (length) => {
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
});

test('a copy of any length changes only its own bytes of the target', () => {
  const source = Uint8Array.from({ length: 210 }, (_, at) => at).subarray(1);
  for (let length = 0; length <= 200; length++) {
    const memory = new Uint8Array(length + 6);
    copyInto(memory.subarray(2), 3, source, 4, 4 + length);
    expect([...memory]).toEqual([0, 0, 0, 0, 0, ...source.subarray(4, 4 + length), 0]);
  }
});

test('a long copy that exceeds its target or its source is not cut short in silence', () => {
  expect(() => copyInto(new Uint8Array(100), 1, new Uint8Array(100), 0, 100)).toThrow(RangeError);
  expect(() => copyInto(new Uint8Array(100), 0, new Uint8Array(100), 1, 101)).toThrow(RangeError);
});
