/** Machines whose memory pages are larger than 4 KiB, such as Apple's and many with Linux on ARM. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type * as lmdb from 'lmdb';
import { expect, onTestFinished, test, vi } from 'vitest';
import { revisionKey } from '../../format/revision.ts';
import { LOG } from '../../format/tables.ts';
import type { Backend, BackendCopy } from '../backend.ts';
import { lmdbBackend } from './backend.ts';

const MACHINE_PAGE_BYTES = 16 << 10;

// LMDB takes the machine's size unless it is given one.
vi.mock('lmdb', async (original) => {
  const binding = await original<typeof lmdb>();
  const open = (options: lmdb.RootDatabaseOptionsWithPath) =>
    binding.open({ pageSize: MACHINE_PAGE_BYTES, ...options });
  return { ...binding, open };
});

function temporaryFolder(): string {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-page-size-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Opens the folder and stores one record. */
function filledBackend(directory: string): Backend {
  const backend = lmdbBackend({ directory, mapSizeBytes: 2 ** 30 });
  const writer = backend.openWriter();
  writer.write((transaction) => transaction.put(LOG, revisionKey(7, 0), Buffer.from('record')));
  writer.close();
  return backend;
}

function read(backend: Backend) {
  const reader = backend.openReader();
  const record = Buffer.from(reader.get(LOG, revisionKey(7, 0))!).toString();
  const isInPlace = reader.mappedLog!() !== null;
  reader.close();
  return { record, isInPlace };
}

test('a new file is read in place there too', () => {
  expect(read(filledBackend(temporaryFolder()))).toEqual({ record: 'record', isInPlace: true });
});

test("a file with the machine's pages is read through the binding, until it is defragmented", async () => {
  const directory = temporaryFolder();
  const { open } = await import('lmdb');
  await open({ path: join(directory, 'store-000001.mdb'), noSubdir: true }).close();
  const backend = filledBackend(directory);
  expect(read(backend)).toEqual({ record: 'record', isInPlace: false });

  const copy = await promisify<BackendCopy | null>((done) => backend.copyCompact(() => {}, done))();
  expect(read(copy!.adopt(() => {}))).toEqual({ record: 'record', isInPlace: true });
});
