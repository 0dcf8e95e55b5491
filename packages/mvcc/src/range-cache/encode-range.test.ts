/** The cost of encoding one range is bounded, however its keys are distributed. */
import { expect, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { EMPTY } from '../bytes.ts';
import { RecordFields } from '../format/log-record.ts';
import { DEFAULT_LIMITS } from '../options.ts';
import { ReadView } from '../read/view.ts';
import { encodeRange } from './encode-range.ts';

test.each([false, true])('an encoded range ends among many deleted keys (for the past: %s)', (isForPast) => {
  const view = new ReadView(memoryBackend().openReader(), DEFAULT_LIMITS);
  const tombstone = Object.assign(new RecordFields(), { main: view.revision, tombstone: true });
  for (let n = 10_000; n < 15_000; n++)
    view.heads.active.set(view.heads.touch(Buffer.from(`${n}`)), tombstone);
  let from: Uint8Array = EMPTY;
  for (const wanted of ['12048', '14096', null]) {
    const { encoded, end } = encodeRange(view, from, null, 64, isForPast);
    expect([encoded.count, end && `${Buffer.from(end)}`]).toEqual([0, wanted]);
    from = end!;
  }
});
