import { describe, expect, test } from 'vitest';
import { type HeadEntry, MAX_HEAD_ENTRY_BYTES, readHeadEntry, writeHeadEntry } from './head-entry.ts';

const first: HeadEntry = {
  main: 5,
  sub: 0,
  createRevision: 5,
  version: 1,
  lease: 0n,
  tombstone: false,
  recreated: false,
  depth: 0,
  jumpMain: 0,
  jumpSub: 0,
};
const later: HeadEntry = {
  ...first,
  main: 200_000_000,
  version: 16_000,
  depth: 15_999,
  jumpMain: 199_999_999,
};

/** Encodes into a buffer that holds stale bytes. */
function written(entry: HeadEntry): Uint8Array {
  const target = new Uint8Array(MAX_HEAD_ENTRY_BYTES).fill(0xff);
  return target.subarray(0, writeHeadEntry(target, 0, entry));
}

describe('head entry', () => {
  test('is read as it was written', () => {
    const max = 2 ** 53 - 1;
    const largest: HeadEntry = {
      ...{ main: max, sub: 0xffffffff, createRevision: 1, version: max, lease: 2n ** 63n - 1n },
      ...{ tombstone: false, recreated: true, depth: 0xffffffff, jumpMain: max, jumpSub: 0xffffffff },
    };
    for (const entry of [
      first,
      later,
      { ...first, tombstone: true, createRevision: 0, version: 0 },
      { ...later, tombstone: true, version: 0, depth: 1 },
      largest,
      { ...later, lease: 7n, recreated: true },
    ]) {
      const bytes = written(entry);
      expect(bytes.length).toBeLessThanOrEqual(MAX_HEAD_ENTRY_BYTES);
      expect(readHeadEntry(bytes, 0)).toEqual(entry);
    }
  });

  test('of a new key has only flags and revision', () => {
    expect([...written(first)]).toEqual([0, 5]);
  });

  test('leaves nothing of what was in the buffer', () => {
    const clean = new Uint8Array(MAX_HEAD_ENTRY_BYTES);
    expect(written(first)).toEqual(clean.subarray(0, writeHeadEntry(clean, 0, first)));
  });
});
