import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as lmdb from 'lmdb';
import { expect, onTestFinished, test, vi } from 'vitest';
import { open, put, settled } from '../../../test/snapshot/stores.ts';

vi.mock('lmdb', async (original) => {
  const binding = await original<typeof lmdb>();
  return { ...binding, open: vi.fn(binding.open) };
});
const binding = await vi.importActual<typeof lmdb>('lmdb');

function newFolder(): string {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-sharing-'));
  onTestFinished(() => {
    vi.mocked(lmdb.open).mockReset();
    rmSync(directory, { recursive: true });
  });
  return directory;
}

/** The next handle of the store's file gets an environment of its own, here by way of another file. */
function missEnvironment(directory: string): void {
  let isDue = true;
  vi.mocked(lmdb.open).mockImplementation(((options: lmdb.RootDatabaseOptionsWithPath) => {
    if (!isDue || !options.path!.endsWith('.mdb')) return binding.open(options);
    isDue = false;
    return binding.open({ ...options, path: join(directory, 'other') });
  }) as never);
}

test('a store does not open with an environment that its writer would not share', () => {
  const directory = newFolder();
  missEnvironment(directory);
  expect(() => open({ directory })).toThrow(`${directory}/store-000001.mdb: LMDB failed to open it`);
});

test('a defragmentation that gets a second environment stops the store', async () => {
  const directory = newFolder();
  const store = open({ directory });
  onTestFinished(() => store.close().catch(() => {}));
  const onFatal = vi.fn();
  store.onFatal(onFatal);
  put(store, { key: 'value' });
  await settled((done) => store.flush(done));
  missEnvironment(directory);
  await expect(settled((done) => store.defragment(done))).rejects.toMatchObject({ code: 'NOT_SHARED' });
  expect(onFatal).toHaveBeenCalledOnce();
});
