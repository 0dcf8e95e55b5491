/** `tests/upgrade` opens real folders of older formats. Here the conversion fails, and is interrupted. */
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { makeOlder } from '../test/older-format.ts';
import { compact, dump, open, put, remove, settled } from '../test/snapshot/stores.ts';
import { type Backend, BackendError } from './backend/backend.ts';
import { lmdbBackend } from './backend/lmdb/backend.ts';
import { memoryBackend } from './backend/memory.ts';
import { revisionKey } from './format/revision.ts';
import type { StoreOptions } from './options.ts';
import { readOlderState } from './rows/state.ts';
import { upgradeFormat } from './upgrade.ts';

/** Writes a history whose compaction is not yet removed. @returns its dump */
async function fill(storage: StoreOptions['storage']): Promise<unknown> {
  const store = open(storage, { inThread: true });
  for (let n = 1; n <= 120; n++) {
    const key = `key ${n % 20}`;
    if (n % 9 === 0) remove(store, key);
    else put(store, { [key]: 'v'.repeat(n % 7 === 0 ? 3_000 : n), [`also ${n % 3}`]: '' }, BigInt(n % 3));
    if (n === 100) compact(store, 90);
  }
  const transaction = store.begin(store.appliedIndex + 1, 3);
  for (const key of ['short', 'long'.repeat(600)])
    transaction.putMeta('m', Buffer.from(key), Buffer.from(key));
  transaction.commit();
  const expected = await dump(store);
  await store.close();
  return expected;
}

async function expectWhole(storage: StoreOptions['storage'], expected: unknown): Promise<void> {
  const store = open(storage, { inThread: true });
  expect(await dump(store)).toEqual(expected);
  await settled((done) => store.whenCompacted(90, done));
  expect(await dump(store)).toEqual(expected);
  await store.close();
}

async function olderInMemory() {
  const backend = memoryBackend();
  const expected = await fill({ backend });
  makeOlder(backend.reopen());
  return { backend: backend.reopen(), expected };
}

const isOlder = (backend: Backend): boolean => readOlderState(backend.openReader()) !== null;

test('a store is converted once, which is reported', async () => {
  const { backend, expected } = await olderInMemory();
  const onConversion = vi.fn();
  for (let start = 0; start < 2; start++) await open({ backend: backend.reopen() }, { onConversion }).close();
  expect(onConversion.mock.calls.flat()).toMatchObject([
    { from: 2, to: 3, isComplete: false },
    { from: 2, to: 3, isComplete: true },
  ]);
  await expectWhole({ backend }, expected);
});

test('a disk that fills up in any transaction leaves the older store, and the error says so', async () => {
  const { backend, expected } = await olderInMemory();
  let failures = 0;
  for (; isOlder(backend); failures++) {
    const failing = backend.reopen();
    failing.beforeCommit = (count) => {
      if (count > failures) throw new BackendError('ENOSPC', 'the disk is full');
    };
    try {
      upgradeFormat(failing, failing.openReader(), { blockKeys: 8, freeDiskBytes: () => null });
    } catch (error) {
      expect((error as Error).message).toMatch(/no room to convert.*earlier release still opens it/);
    }
  }
  expect(failures).toBeGreaterThan(4);
  await expectWhole({ backend }, expected);
});

test('a conversion that cannot fit does not begin', async () => {
  const { backend } = await olderInMemory();
  backend.beforeCommit = () => expect.unreachable();
  const options = { blockKeys: 8, freeDiskBytes: () => 1_000 };
  expect(() => upgradeFormat(backend, backend.openReader(), options)).toThrow('needs about 1 MB');
});

test.each([
  ['blank', () => new Uint8Array(30)],
  ['of another revision', (other: Uint8Array) => other],
])('a record that is %s gets no checksum', async (_, damaged) => {
  const { backend } = await olderInMemory();
  backend
    .reopen()
    .openWriter()
    .write((tx) => tx.put('log', revisionKey(110, 0), damaged(tx.get('log', revisionKey(111, 0))!)));
  expect(() => open({ backend })).toThrow('the record at revision 110 is malformed');
  expect(isOlder(backend)).toBe(true);
});

test('case-23 the files at every step of a conversion open whole', async () => {
  const base = mkdtempSync(join(tmpdir(), 'quorate-convert-'));
  onTestFinished(() => rmSync(base, { recursive: true }));
  const directory = join(base, 'store');
  const expected = await fill({ directory });
  const backend = lmdbBackend({ directory, mapSizeBytes: 1 << 26 });
  makeOlder(backend);
  const original = readFileSync(join(directory, 'store-000001.mdb'));
  const images: string[] = [];
  const crash = (): void => {
    expect(readFileSync(join(directory, 'store-000001.mdb')).equals(original)).toBe(true);
    images.push(join(base, `image-${images.length}`));
    cpSync(directory, images.at(-1)!, { recursive: true });
  };
  const [createStaging, adoptStaging] = [
    backend.createStaging.bind(backend),
    backend.adoptStaging.bind(backend),
  ];
  backend.adoptStaging = (name) => adoptStaging(name, crash);
  backend.createStaging = (name) => {
    const copy = createStaging(name);
    const { write } = copy.writer;
    copy.writer.write = (work) => {
      crash();
      write(work);
    };
    return copy;
  };
  await open({ backend }).close();
  expect(images.length).toBeGreaterThan(6);
  for (const image of [...images, directory]) {
    await expectWhole({ directory: image }, expected);
    expect(readdirSync(image).sort()).toEqual(['store-000002.mdb', 'store-000002.mdb-lock']);
  }
});
