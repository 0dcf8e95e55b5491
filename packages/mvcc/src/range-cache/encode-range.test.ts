/** The cost of encoding one range is bounded, however its keys are distributed. */
import { expect, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { EMPTY } from '../bytes.ts';
import { RecordFields } from '../format/log-record.ts';
import { DEFAULT_LIMITS } from '../options.ts';
import { ReadView } from '../read/view.ts';
import { encodeRange } from './encode-range.ts';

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
