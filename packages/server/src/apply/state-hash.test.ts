import type { StoreEvent } from '@quorate/mvcc';
import { expect, test } from 'vitest';
import { StateHash } from './state-hash.ts';

// Members of different versions compare these hashes, so they must never change.
test.each([
  [7, 0xe70fd24116b7a666n],
  [192, 0xaeac9a8b055159d3n],
  [193, 0x154758ad21768df2n],
  [301, 0x2f5470993045d707n],
  [70000, 0x3a54c09bcf19fa37n],
])('an event of %i bytes has a fixed hash, wherever it lies in memory', (length, expected) => {
  for (const start of [0, 5]) {
    const bytes = new Uint8Array(3 + start + length + 9).fill(255).subarray(3);
    for (let at = 0; at < length; at++) bytes[start + at] = at % 251;
    const event = { peek: (visit) => visit(bytes, start, start + length) } as StoreEvent;
    const hash = new StateHash();
    hash.fold(1, 3, null, { revision: 2, events: [event] });
    expect(hash.now.hash).toBe(expected);
  }
});
