/** The bound on what all watches take together. */

import { Watch, type WatchStream } from '@quorate/mvcc';
import { Budget } from '@quorate/runtime';
import { beforeEach, expect, it } from 'vitest';
import { client, env, hub, open, put, start, store, stream } from './hub-stage.ts';
import { Recorder, watching } from './recorder.ts';

const MAX_WATCHES = 1_000;
const LARGE_STREAMS_WATCHES = 765;
/** With the overhead, a watch of it counts 1 KiB. */
const KEY = 'k'.repeat(512);

beforeEach(() => start({ budget: new Budget({} as never, { maxBytes: MAX_WATCHES * 1024 }) }));

const newStream = () => hub.openStream(new Recorder());

/** @returns how many watches were opened before one was refused */
function fill(on: WatchStream, startRevision = 0): number {
  for (let count = 0; count <= MAX_WATCHES; count++) {
    const watch = on.create(watching(KEY, { startRevision }));
    if (watch instanceof Watch) continue;
    expect(watch).toBe('NO_MEMORY');
    return count;
  }
  return Number.POSITIVE_INFINITY;
}

it('a stream that leaks watches keeps those that it has, and leaves room for small streams', () => {
  expect(fill(stream)).toBe(LARGE_STREAMS_WATCHES);
  for (let count = 0; count < 20; count++) expect(newStream().create(watching(KEY))).toBeInstanceOf(Watch);
  put(KEY);
  env.settle();
  expect(client.received).toHaveLength(LARGE_STREAMS_WATCHES);
});

it('both ends of a range count', () => {
  const end = 'z'.repeat((LARGE_STREAMS_WATCHES + 1) * 1024);
  expect(stream.create(watching('a', { end }))).toBe('NO_MEMORY');
  open(watching('a', { end: end.slice(2048) }));
});

it.each<[string, () => void]>([
  [
    'are cancelled',
    () => {
      for (const { id } of stream.watches()) stream.cancel(id);
    },
  ],
  ['lose their stream', () => stream.close()],
  ['are compacted', () => store.compact(store.revision)],
  [
    'are compacted and lose their stream',
    () => {
      store.compact(store.revision);
      stream.close();
    },
  ],
])('watches that %s give back exactly their room', (_, end) => {
  put(KEY);
  put(KEY);
  fill(stream, 1);
  end();
  env.settle();
  expect(fill(newStream())).toBe(LARGE_STREAMS_WATCHES);
});
