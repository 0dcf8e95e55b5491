/** The cost of encoding one range is bounded, however its keys are distributed. */
import { expect, test } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { put } from '../../test/snapshot/stores.ts';
import { memoryBackend } from '../backend/memory.ts';
import { EMPTY } from '../bytes.ts';
import { RecordFields } from '../format/log-record.ts';
import { DEFAULT_LIMITS } from '../options.ts';
import { MAX_ENTRY_BYTES } from '../range-cache/entries.ts';
import { encodeRange } from './encode-range.ts';
import { ReadView } from './view.ts';

/** @param wereFlushed whether the keys are live below the memtable */
function withDeletedKeys(wereFlushed: boolean): ReadView {
  const view = new ReadView(memoryBackend().openReader(), DEFAULT_LIMITS);
  const { active } = view.heads;
  const tombstone = Object.assign(new RecordFields(), { main: view.revision, tombstone: true });
  for (let n = 10_000; n < 15_000; n++)
    active.set(active.addOver(Buffer.from(`${n}`), wereFlushed), tombstone);
  return view;
}

test('keys that came and went since the last flush cost only a read of the past', () => {
  const view = withDeletedKeys(false);
  expect(encodeRange(view, EMPTY, null, (keys) => keys === 64, false).end).toBeNull();
  expect(encodeRange(view, EMPTY, null, (keys) => keys === 64, true).end).not.toBeNull();
});

test.each([false, true])('an encoded range ends among many deleted keys (for the past: %s)', (isForPast) => {
  const view = withDeletedKeys(true);
  let from: Uint8Array = EMPTY;
  for (const wanted of isForPast ? ['12048', '14096', null] : ['11023', '12046']) {
    const { encoded, end } = encodeRange(view, from, null, (keys) => keys === 64, isForPast);
    expect([encoded.count, end && `${Buffer.from(end)}`]).toEqual([0, wanted]);
    from = end!;
  }
});

test('a short read of large values does not load all their neighbours into the cache', () => {
  const { store } = new Harness({});
  const value = 'v'.repeat(MAX_ENTRY_BYTES / 2);
  put(store, Object.fromEntries([...'abcdefgh'].map((key) => [key, value])));
  const first = { key: Buffer.from('a'), end: Buffer.from('b'), revision: 0, limit: 0 };
  for (let reads = 0; reads < 5; reads++) store.rangePageSync(first);
  expect(Math.floor(store.rangeCache.bytes / value.length)).toBe(2);
});
