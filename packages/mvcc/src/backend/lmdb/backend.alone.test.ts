import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  copyFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as lmdb from 'lmdb';
import { expect, onTestFinished, test, vi } from 'vitest';
import { backendContract } from '../../../test/backend.contract.ts';
import { lmdbBackend } from './backend.ts';
import { storeFiles } from './folder.ts';
import { openFile } from './open.ts';
import { LAST_PAGE_AT, PAGE_BYTES, PAGE_SIZE_AT } from './pages.ts';

const mapSizeBytes = 2 ** 30;

function withDirectory(): { directory: string; destroy: () => void } {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-lmdb-'));
  return { directory, destroy: () => rmSync(directory, { recursive: true, force: true }) };
}

backendContract('lmdb', () => {
  const { directory, destroy } = withDirectory();
  const open = () => lmdbBackend({ directory, mapSizeBytes });
  return { backend: open(), reopen: open, destroy };
});

function filled(directory: string): void {
  const writer = lmdbBackend({ directory, mapSizeBytes }).openWriter();
  writer.write((tx) => {
    for (let i = 0; i < 2_000; i++) tx.put('runs', Buffer.from(`key ${i}`), new Uint8Array(500));
  });
  writer.close();
}

function filledBackend() {
  const { directory, destroy } = withDirectory();
  onTestFinished(destroy);
  filled(directory);
  return lmdbBackend({ directory, mapSizeBytes });
}

test('nothing keeps a closed file in memory', async () => {
  const { directory, destroy } = withDirectory();
  const openAndClose = async () => {
    const { root, tables } = openFile(join(directory, 'once.mdb'), { mapSizeBytes });
    await root.close();
    return [root, ...Object.values(tables)].map((table) => new WeakRef(table));
  };
  const tables = await openAndClose();
  destroy();
  await vi.waitFor(() => {
    gc!();
    expect(tables.filter((table) => table.deref() !== undefined).length).toBe(0);
  }, 5_000);
});

test('case-23 a file shorter than its meta page says is refused, not mapped (it would kill the process)', () => {
  const { directory, destroy } = withDirectory();
  filled(directory);
  const file = join(directory, 'store-000001.mdb');
  truncateSync(file, statSync(file).size >> 1);
  expect(() => lmdbBackend({ directory, mapSizeBytes }).openReader()).toThrow(
    /the store's file is damaged: .*its meta page speaks of/,
  );
  destroy();
});

test('case-01 case-23 pages may be missing at the end of a file as long as they are free', () => {
  const { directory, destroy } = withDirectory();
  const row = (at: number) => Buffer.from(`key ${String(at).padStart(5, '0')}`);
  const writer = lmdbBackend({ directory, mapSizeBytes }).openWriter();
  writer.write((tx) => {
    for (let at = 0; at < 400; at++) tx.put('runs', row(at), Buffer.alloc(300, at));
    // Overflow pages, a tree of more than one level, and a table of its own.
    for (let at = 0; at < 20; at++) tx.put('log', row(at), Buffer.alloc(10_000, at));
  });
  // A large value at the end of the file becomes free pages there.
  for (let round = 0; round < 4; round++) writer.write((tx) => tx.put('runs', row(0), Buffer.alloc(300, 0)));
  writer.write((tx) => tx.put('log', row(99), Buffer.alloc(400_000, 9)));
  writer.write((tx) => tx.remove('log', row(99)));
  for (let round = 0; round < 4; round++) writer.write((tx) => tx.put('runs', row(0), Buffer.alloc(300, 0)));
  writer.close();
  const contents = (folder: string): string[] => {
    const reader = lmdbBackend({ directory: folder, mapSizeBytes }).openReader();
    const rows: string[] = [];
    for (const table of ['runs', 'log'] as const) {
      reader.scan(table, { low: new Uint8Array(0), high: null }, (key, value) => {
        rows.push(`${table} ${Buffer.from(key).toString()} ${value.length} ${value[0]} ${value.at(-1)}`);
        return true;
      });
    }
    reader.close();
    return rows;
  };
  const whole = contents(directory);
  expect(whole).toHaveLength(420);
  const file = join(directory, 'store-000001.mdb');
  const pages = statSync(file).size / 4096;
  const outcomes = { opened: 0, refused: 0 };
  for (let kept = pages - 1; kept > pages / 4; kept--) {
    const cut = withDirectory();
    const copy = join(cut.directory, 'store-000001.mdb');
    copyFileSync(file, copy);
    truncateSync(copy, kept * 4096);
    let rows: string[] | null = null;
    try {
      rows = contents(cut.directory);
    } catch (error) {
      expect((error as Error).message).toContain('its meta page speaks of');
    }
    if (rows === null) outcomes.refused++;
    else {
      outcomes.opened++;
      expect(rows).toEqual(whole);
    }
    cut.destroy();
  }
  expect(outcomes.opened).toBeGreaterThan(0);
  expect(outcomes.refused).toBeGreaterThan(10);
  destroy();
});

test('case-23 a file with both meta pages gone is refused with its name', () => {
  const { directory, destroy } = withDirectory();
  filled(directory);
  const file = join(directory, 'store-000001.mdb');
  writeFileSync(file, new Uint8Array(8192), { flag: 'r+' });
  expect(() => lmdbBackend({ directory, mapSizeBytes }).openReader()).toThrow(
    /the store's file is damaged: .*store-000001\.mdb has no valid meta page/,
  );
  destroy();
});

test("an error of LMDB's at opening names the file", () => {
  const { directory, destroy } = withDirectory();
  filled(directory);
  const file = join(directory, 'store-000001.mdb');
  writeFileSync(file, new Uint8Array(4096), { flag: 'r+' });
  expect(() => lmdbBackend({ directory, mapSizeBytes }).openReader()).toThrow(
    expect.objectContaining({ code: 'INVALID', message: `${file}: MDB_INVALID: File is not an LMDB file` }),
  );
  destroy();
});

test('an error of a commit names the folder', () => {
  const { directory, destroy } = withDirectory();
  const writer = lmdbBackend({ directory, mapSizeBytes }).openWriter();
  const fail = () => {
    throw new Error('Input/output error');
  };
  expect(() => writer.write(fail)).toThrow(
    expect.objectContaining({ code: 'EIO', message: `${directory}: Input/output error` }),
  );
  writer.close();
  destroy();
});

test.runIf(process.platform === 'linux')(
  'a commit that "ulimit -f" cuts short is not blamed on the disk',
  () => {
    const { directory, destroy } = withDirectory();
    onTestFinished(destroy);
    const program = `
    import { lmdbBackend } from '${new URL('./backend.ts', import.meta.url)}';
    const writer = lmdbBackend(${JSON.stringify({ directory, mapSizeBytes })}).openWriter();
    try {
      writer.write((tx) => tx.put('runs', Buffer.from('key'), new Uint8Array(16 << 20)));
    } catch (error) {
      console.log(error.code);
    }`;
    const args = [
      '-c',
      'ulimit -f 8192 && exec "$@"',
      '-',
      process.execPath,
      '--input-type=module',
      '-e',
      program,
    ];
    expect(spawnSync('sh', args, { encoding: 'utf8' }).stdout).toBe('EFBIG\n');
  },
);

test('case-04 what a crash leaves beside the newest generation is removed at the next start', () => {
  const { directory, destroy } = withDirectory();
  filled(directory);
  writeFileSync(join(directory, 'store-000002.tmp'), 'half a copy');
  writeFileSync(join(directory, 'store-000002.tmp-lock'), '');
  lmdbBackend({ directory, mapSizeBytes });
  expect(readdirSync(directory).filter((name) => name.includes('tmp'))).toEqual([]);
  destroy();
});

test('case-22 the first file gets its name only once it is complete', () => {
  const { directory, destroy } = withDirectory();
  onTestFinished(destroy);
  // This fails after LMDB has made its file.
  expect(() => lmdbBackend({ directory, mapSizeBytes: 2 ** 50 }).openReader()).toThrow('address space');
  expect(storeFiles(directory)).toEqual([]);
  // A power loss there may leave the file's size without its contents.
  writeFileSync(join(directory, 'fresh-first.tmp'), new Uint8Array(8192));
  filled(directory);
  expect(storeFiles(directory).sort()).toEqual(['store-000001.mdb', 'store-000001.mdb-lock']);
});

test("an operator's copy of an older generation is not removed", () => {
  const { directory, destroy } = withDirectory();
  filled(directory);
  for (const name of ['store-000001.mdb.bak', 'store-000002.mdb'])
    copyFileSync(join(directory, 'store-000001.mdb'), join(directory, name));
  lmdbBackend({ directory, mapSizeBytes });
  expect(storeFiles(directory)).toEqual(['store-000002.mdb']);
  expect(readdirSync(directory)).toContain('store-000001.mdb.bak');
  destroy();
});

test('Windows is refused with the way out, before any file is made', () => {
  const { directory, destroy } = withDirectory();
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  onTestFinished(() => {
    platform.mockRestore();
    destroy();
  });
  expect(() => lmdbBackend({ directory: join(directory, 'store'), mapSizeBytes })).toThrow('use WSL');
  expect(readdirSync(directory)).toEqual([]);
});

test('a lack of address space is reported with its remedy', () => {
  const { directory, destroy } = withDirectory();
  expect(() => lmdbBackend({ directory, mapSizeBytes: 2 ** 50 }).openReader()).toThrow(
    /cannot reserve 1048576 GiB of address space.*ulimit -v/,
  );
  destroy();
});

test('sizes: pages freed by removals are not in use, and the file keeps them', () => {
  const { directory, destroy } = withDirectory();
  filled(directory);
  const backend = lmdbBackend({ directory, mapSizeBytes });
  const reader = backend.openReader();
  const before = reader.stats();
  expect(before.fileBytes).toBe(statSync(join(directory, 'store-000001.mdb')).size);
  expect(before.usedBytes).toBeGreaterThan(1_000_000);
  const writer = backend.openWriter();
  writer.write((tx) => {
    for (let i = 0; i < 2_000; i++) tx.remove('runs', Buffer.from(`key ${i}`));
  });
  reader.refresh();
  const after = reader.stats();
  expect(after.usedBytes).toBeLessThan(200_000);
  expect(after.fileBytes).toBeGreaterThanOrEqual(before.fileBytes);
  writer.close();
  reader.close();
  destroy();
});

test('gets share a snapshot for a while, with one timer for all of them, and then see what is newer', () => {
  const backend = filledBackend();
  const reader = backend.openReader();
  const writer = backend.openWriter();
  const key = Buffer.from('key 1');
  const read = () => Buffer.from(reader.get('runs', key)!).toString('latin1', 0, 5);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  try {
    const timers = vi.spyOn(globalThis, 'setTimeout');
    read();
    writer.write((tx) => tx.put('runs', key, Buffer.from('newer')));
    for (let turn = 0; turn < 20; turn++) {
      expect(read()).not.toBe('newer');
      vi.advanceTimersByTime(2);
    }
    // Our timer, and the one that the binding sets for the first read.
    expect(timers.mock.calls.length).toBeLessThanOrEqual(2);
    vi.advanceTimersByTime(100);
    expect(read()).toBe('newer');
    timers.mockRestore();
  } finally {
    vi.useRealTimers();
  }
  writer.close();
  reader.close();
});

test('a get never sees an older state than a scan before it', async () => {
  const { directory, destroy } = withDirectory();
  const backend = lmdbBackend({ directory, mapSizeBytes });
  const [reader, writer] = [backend.openReader(), backend.openWriter()];
  const key = Buffer.from('key');
  const nextTurn = () => new Promise((resolve) => setTimeout(resolve, 2));
  expect(reader.get('runs', key)).toBeUndefined();
  writer.write((tx) => tx.put('runs', key, key));
  let isScanned = false;
  while (!isScanned) {
    await nextTurn();
    reader.scan('runs', { low: key, high: null }, () => (isScanned = true));
  }
  await nextTurn();
  expect(reader.get('runs', key)).toBeDefined();
  reader.close();
  writer.close();
  destroy();
});

test('reads fail instead of giving old bytes while the binding copies values elsewhere', async () => {
  const { nativeAddon } = lmdb as unknown as {
    nativeAddon: { globalBuffer: Buffer; setGlobalBuffer(buffer: Buffer): void };
  };
  const reader = filledBackend().openReader();
  const key = Buffer.from('key 1');
  expect(reader.get('runs', key)).toHaveLength(500);
  await new Promise(setImmediate);
  const elsewhere = Buffer.alloc(4_096, 1);
  nativeAddon.setGlobalBuffer(elsewhere);
  try {
    expect(() => reader.get('runs', key)).toThrow(/loaded twice/);
    expect(() => reader.scan('runs', { low: key, high: null }, () => false)).toThrow(/loaded twice/);
  } finally {
    nativeAddon.setGlobalBuffer(nativeAddon.globalBuffer);
  }
  expect(elsewhere[0]).toBe(0);
  expect(reader.get('runs', key)).toHaveLength(500);
  reader.close();
});

test("a key that one reader lends can be another's first get", () => {
  const backend = filledBackend();
  const [one, other] = [backend.openReader(), backend.openReader()];
  let length: number | undefined;
  one.scan('runs', { low: Buffer.from('key 1'), high: null }, (key) => {
    length = other.get('runs', key)?.length;
    return false;
  });
  expect(length).toBe(500);
  one.close();
  other.close();
});

test.each([0, 8192])('an older generation stays if the newest is %i bytes of zeros', (bytes) => {
  const { directory, destroy } = withDirectory();
  onTestFinished(destroy);
  lmdbBackend({ directory, mapSizeBytes }).openReader().close();
  writeFileSync(join(directory, 'store-000002.mdb'), Buffer.alloc(bytes));
  expect(() => lmdbBackend({ directory, mapSizeBytes })).toThrow('store-000002.mdb');
  expect(readdirSync(directory)).toContain('store-000001.mdb');
});

/** A store, and its file as the last commit left it. */
function committedFile() {
  const { directory, destroy } = withDirectory();
  onTestFinished(destroy);
  filled(directory);
  const path = join(directory, 'store-000001.mdb');
  return { directory, path, committed: readFileSync(path) };
}

test('case-16 a start cuts off the pages that a failed commit has added to the file', () => {
  const { directory, path, committed } = committedFile();
  appendFileSync(path, Buffer.alloc(3 * PAGE_BYTES + 100, 1));
  lmdbBackend({ directory, mapSizeBytes });
  expect(readFileSync(path).equals(committed)).toBe(true);
});

test.each([0, 1])('nothing is cut off if meta page %i is damaged', (page) => {
  const { directory, path, committed } = committedFile();
  writeFileSync(path, committed.fill(0, page * PAGE_BYTES, (page + 1) * PAGE_BYTES));
  lmdbBackend({ directory, mapSizeBytes });
  expect(readFileSync(path).equals(committed)).toBe(true);
});

test('case-23 a page size of zero, one flipped bit away, is refused and leaves the file as it is', () => {
  const { directory, path, committed } = committedFile();
  committed.writeUInt32LE(0, PAGE_SIZE_AT);
  writeFileSync(path, committed);
  const backend = lmdbBackend({ directory, mapSizeBytes });
  expect(readFileSync(path).equals(committed)).toBe(true);
  expect(() => backend.openReader()).toThrow(/damaged: .* has no valid meta page/);
});

test.each([1, 100, 1000])('case-23 nothing is cut off if the last page reads %i too low', (pages) => {
  const { directory, path } = committedFile();
  const writer = lmdbBackend({ directory, mapSizeBytes }).openWriter();
  writer.write((tx) => tx.put('runs', Buffer.from('large'), new Uint8Array(990 * PAGE_BYTES).fill(1)));
  writer.close();
  const file = readFileSync(path);
  const lastPage = file.length / PAGE_BYTES - 1;
  const at = file.readUInt32LE(LAST_PAGE_AT) === lastPage ? LAST_PAGE_AT : PAGE_BYTES + LAST_PAGE_AT;
  file.writeUInt32LE(Math.max(1, lastPage - pages), at);
  writeFileSync(path, file);
  lmdbBackend({ directory, mapSizeBytes });
  expect(statSync(path).size).toBe(file.length);
});
