/** A defragmentation of a real file, beside writes. */
import { close, fstatSync, fsyncSync, mkdtempSync, rmSync, unlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { EMPTY } from '../../bytes.ts';
import { RecordFields } from '../../format/log-record.ts';
import { readMain } from '../../format/revision.ts';
import { MetaLogs } from '../../memtable/meta-log.ts';
import { RecordSegment } from '../../memtable/record-segment.ts';
import { INITIAL_APPLIED, readApplied } from '../../rows/state.ts';
import type { WriterJob } from '../../writer/jobs.ts';
import { StoreWriter } from '../../writer/store-writer.ts';
import { appendTo } from './access.ts';
import { lmdbBackend, removeStaging, reopenLmdbBackend } from './backend.ts';

vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>();
  return { ...fs, close: vi.fn(fs.close), fsyncSync: vi.fn(fs.fsyncSync), unlinkSync: vi.fn(fs.unlinkSync) };
});
vi.mock('./access.ts', { spy: true });

const MIB = new Uint8Array(1 << 20);

function open() {
  const options = { directory: mkdtempSync(join(tmpdir(), 'copy-')), mapSizeBytes: 2 ** 30 };
  const writer = new StoreWriter({
    backend: lmdbBackend(options),
    blockKeys: 4,
    monotonicMs: () => 0,
    failpoint: () => {},
  });
  let revision = 1;
  function runAtOnce(job: WriterJob): void {
    const done = vi.fn();
    writer.run(job, done);
    expect(done).toHaveBeenCalledWith(null, { kind: 'done' });
  }
  onTestFinished(() => {
    writer.run({ kind: 'close' }, () => {});
    rmSync(options.directory, { recursive: true });
  });
  return {
    revision: () => revision,
    openReader: () => reopenLmdbBackend(options).openReader(),
    /** Flushes so many records of 1 MiB. */
    append(count: number): void {
      const segment = new RecordSegment();
      for (let i = 0; i < count; i++)
        segment.append(Object.assign(new RecordFields(), { main: ++revision, value: MIB }));
      const records = segment.pack((bytes) => new ArrayBuffer(bytes));
      runAtOnce({
        kind: 'log',
        records,
        meta: new MetaLogs().pack(),
        state: { ...INITIAL_APPLIED, revision },
      });
    },
    run: promisify(writer.run.bind(writer)),
    async defragment(betweenSlices = (): void => {}): Promise<void> {
      const done = vi.fn();
      writer.run({ kind: 'defragment' }, done);
      for (let turn = 0; turn < 50 && done.mock.calls.length === 0; turn++) {
        betweenSlices();
        await setImmediate();
      }
      expect(done).toHaveBeenCalledWith(null, { kind: 'moved' });
      runAtOnce({ kind: 'resume' });
    },
  };
}

test('flushes that outrun the copy are not held back, and it ends with all of them', async () => {
  const store = open();
  store.append(30);
  await store.defragment(() => store.append(4));

  const reader = store.openReader();
  onTestFinished(() => reader.close());
  const revisions: number[] = [];
  reader.scan('log', { low: EMPTY, high: null }, (key) => revisions.push(readMain(key, 0)) > 0);
  expect(revisions).toEqual(Array.from({ length: store.revision() - 1 }, (_, at) => at + 2));
  expect(readApplied(reader).revision).toBe(store.revision());
  // More than the journal could hold.
  expect(revisions.length - 30).toBeGreaterThan(70);
});

test('the copy goes to the disk in small steps', async () => {
  const store = open();
  store.append(20);
  let syncedBytes = 0;
  const steps: number[] = [];
  const noteSync = (fd: number): void => {
    const stat = fstatSync(fd);
    if (!stat.isFile()) return;
    steps.push(stat.size - syncedBytes);
    syncedBytes = stat.size;
  };
  await vi.mocked(fsyncSync).withImplementation(noteSync, () => store.defragment());

  expect(syncedBytes).toBeGreaterThan(20 * MIB.length);
  expect(Math.max(...steps)).toBeLessThan(6 * MIB.length);
});

test('the last reader of the old file leaves freeing it to the thread pool', async () => {
  const store = open();
  const reader = store.openReader();
  await store.defragment();
  const links = new Promise((resolve) =>
    vi.mocked(close).mockImplementationOnce((fd, done) => {
      resolve(fstatSync(fd).nlink);
      close(fd, done);
    }),
  );
  reader.close();
  expect(await links).toBe(0);
});

test('a copy that lacks a row does not replace the original', async () => {
  const store = open();
  store.append(3);
  vi.mocked(appendTo).mockReturnValueOnce(true);
  await expect(store.run({ kind: 'defragment' })).rejects.toThrow('found 2 of the 3 rows of table log');
  vi.mocked(appendTo).mockReturnValueOnce(true);
  await expect(store.run({ kind: 'defragment' })).rejects.toThrow('of the 3 rows');
  await store.defragment();
});

test('case-20 a failed copy that cannot be removed ends with its own error', async () => {
  const store = open();
  store.append(1);
  vi.mocked(appendTo).mockImplementationOnce(() => {
    vi.mocked(unlinkSync).mockThrowOnce(new Error('read-only file system'));
    throw new Error('i/o error');
  });
  await expect(store.run({ kind: 'defragment' })).rejects.toThrow('i/o error');
});

test('case-20 the remains of a snapshot that cannot be removed are left to the next start', () => {
  vi.mocked(unlinkSync).mockThrowOnce(new Error('read-only file system'));
  expect(() => removeStaging(tmpdir(), 'receive1')).not.toThrow();
});
