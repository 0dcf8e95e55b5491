/**
 * After a failed defragmentation, the writer continues with the old file. After a failed commit, it stops.
 */

import { expect, test, vi } from 'vitest';
import type { Backend } from '../backend/backend.ts';
import { memoryBackend } from '../backend/memory.ts';
import { EMPTY } from '../bytes.ts';
import { RecordFields } from '../format/log-record.ts';
import { HeadLayer } from '../memtable/head-layer.ts';
import { MetaLogs } from '../memtable/meta-log.ts';
import { Heads, LIVE_ONLY } from '../read/heads.ts';
import { metaTable } from '../rows/key-codec.ts';
import { INITIAL_APPLIED, readApplied, readManifest } from '../rows/state.ts';
import { encodeHeads } from './batches.ts';
import type { WriterJob } from './jobs.ts';
import { inlineWriter } from './port.ts';
import { StoreWriter } from './store-writer.ts';

/** A backend whose copy is taken at once, but reported only by `endCopy`. */
function slowCopy() {
  let endCopy = (): void => {};
  const backend = memoryBackend((end) => {
    endCopy = end;
  });
  return { backend, endCopy: () => endCopy() };
}

test('a copy that missed flushes and merge steps ends up with the runs that readers know', () => {
  const { backend, endCopy } = slowCopy();
  const writer = new StoreWriter({ backend, blockKeys: 4, monotonicMs: () => 0, failpoint: () => {} });
  const run = (job: WriterJob): void => writer.run(job, (error) => expect(error).toBeNull());
  for (const [at, key] of [...'abcdefghij'].entries()) {
    run(headOf(key, 2 + at));
    run({ kind: 'merge', maxKeys: 1 });
    if (at === 3) run({ kind: 'defragment' });
  }
  const known = readManifest(backend.openReader());
  endCopy();
  expect(readManifest(backend.openReader())).toEqual(known);
  expect(new Heads(backend.openReader(), 0).scan(EMPTY, null, LIVE_ONLY, 100).items).toHaveLength(10);
});

test('the index is that of the old file after a copy that could not be brought up to date', () => {
  const { backend, endCopy } = slowCopy();
  let commitsLeft = Number.POSITIVE_INFINITY;
  const writer = new StoreWriter({
    backend,
    blockKeys: 4,
    monotonicMs: () => 0,
    failpoint: (name) => {
      if (name === 'mvccBeforeHeadCommit' && --commitsLeft < 0) throw new Error('the disk is full');
    },
  });
  let keys = 0;
  const errors: string[] = [];
  const run = (job: WriterJob): void =>
    writer.run(job, (error, result) => {
      if (error !== null) errors.push(error.message);
      if (result?.kind === 'index')
        keys = result.manifest.trees.live.reduce((sum, { delta }) => sum + delta, 0);
    });

  run(headOf('a', 2));
  run({ kind: 'defragment' });
  for (const [at, key] of ['b', 'c', 'd'].entries()) run(headOf(key, 3 + at));
  expect(keys).toBe(4);

  // Of the three flushes that the copy misses, one gets in.
  commitsLeft = 1;
  endCopy();
  expect(errors).toEqual(['the disk is full']);

  commitsLeft = Number.POSITIVE_INFINITY;
  run(headOf('e', 6));
  expect(keys).toBe(5);
  expect(new Heads(backend.openReader(), 0).count(EMPTY, null)).toBe(5);
});

/** A whole flush of heads: one new key. */
function headOf(key: string, main: number): WriterJob {
  const layer = new HeadLayer();
  layer.set(layer.add(Buffer.from(key), null), Object.assign(new RecordFields(), { main, version: 1 }));
  layer.freeze();
  return { kind: 'heads', parts: [encodeHeads(layer, EMPTY, 1).block], watermark: main };
}

test('the meta rows of one bucket of long keys are one write of it, however many they are', () => {
  const inner = memoryBackend();
  let writes = 0;
  const backend: Backend = {
    openReader: () => inner.openReader(),
    copyCompact: (...given) => inner.copyCompact(...given),
    createStaging: (name) => inner.createStaging(name),
    adoptStaging: (name, visit) => inner.adoptStaging(name, visit),
    openWriter: () => {
      const writer = inner.openWriter();
      return {
        close: () => writer.close(),
        write: (work) =>
          writer.write((tx) =>
            work({
              ...tx,
              put: (table, key, value) => {
                if (table === 'meta') writes++;
                tx.put(table, key, value);
              },
            }),
          ),
      };
    },
  };
  const writer = new StoreWriter({ backend, blockKeys: 4, monotonicMs: () => 0, failpoint: () => {} });
  const logs = new MetaLogs();
  for (let i = 0; i < 300; i++) logs.append('m', Buffer.from(`${'k'.repeat(1_900)}${i}`), EMPTY);
  const meta = logs.pack();
  writer.run({ kind: 'log', records: EMPTY, meta, state: INITIAL_APPLIED }, (error) =>
    expect(error).toBeNull(),
  );
  let keys = 0;
  metaTable('m').scan(inner.openReader(), EMPTY, () => ++keys > 0);
  expect([keys, writes]).toEqual([300, 1]);
});

test('case-18 a defragmentation that cannot even begin fails alone: the next one, and what waits for one, go on', () => {
  const inner = memoryBackend();
  let full = true;
  const backend: Backend = {
    openReader: () => inner.openReader(),
    openWriter: () => inner.openWriter(),
    createStaging: (name) => inner.createStaging(name),
    adoptStaging: (name, visit) => inner.adoptStaging(name, visit),
    copyCompact: (...given) => {
      if (full) throw new Error('the disk is full');
      return inner.copyCompact(...given);
    },
  };
  const writer = new StoreWriter({ backend, blockKeys: 4, monotonicMs: () => 0, failpoint: () => {} });
  const outcomes: string[] = [];
  const run = (job: WriterJob): void =>
    writer.run(job, (error, result) => outcomes.push(`${job.kind}: ${error?.message ?? result?.kind}`));

  run({ kind: 'defragment' });
  run(headOf('a', 2));
  full = false;
  run({ kind: 'defragment' });
  run({ kind: 'resume' });
  run({ kind: 'close' });
  expect(outcomes).toEqual([
    'defragment: the disk is full',
    'heads: index',
    'defragment: moved',
    'resume: done',
    'close: done',
  ]);
});

test('the inline writer replies in order, even if its callbacks run in reverse', () => {
  const callbacks: (() => void)[] = [];
  const options = { backend: memoryBackend(), blockKeys: 4, monotonicMs: () => 0, failpoint: () => {} };
  const port = inlineWriter(options, (callback) => callbacks.push(callback));
  const replies: number[] = [];
  for (const job of [1, 2, 3]) port.submit({ kind: 'merge', maxKeys: 1 }, () => replies.push(job));
  while (callbacks.length > 0) callbacks.pop()!();
  expect(replies).toEqual([1, 2, 3]);
});

test('case-16 jobs that were queued behind a failed commit fail too, and write nothing', () => {
  const backend = memoryBackend();
  const failpoint = vi.fn().mockThrowOnce(new Error('i/o error'));
  const writer = new StoreWriter({ backend, blockKeys: 4, monotonicMs: () => 0, failpoint });
  const outcomes: string[] = [];
  const jobs: WriterJob[] = [
    headOf('a', 2),
    { kind: 'log', records: EMPTY, meta: [], state: { ...INITIAL_APPLIED, index: 7 } },
    { kind: 'defragment' },
    { kind: 'close' },
  ];
  for (const job of jobs)
    writer.run(job, (error) => outcomes.push(`${job.kind}: ${error?.message ?? 'done'}`));
  expect(outcomes).toEqual(['heads: i/o error', 'log: i/o error', 'defragment: i/o error', 'close: done']);
  expect(readApplied(backend.openReader()).index).toBe(0);
});
