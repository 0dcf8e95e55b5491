/** What a start writes after an I/O error. No test can make the kernel fail, so these watch the calls. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { lmdbBackend } from './backend.ts';
import { PAGE_BYTES } from './pages.ts';

vi.mock('node:fs', { spy: true });

const HOLE_PAGES = 300;
const errorOf = (code: string, message = code) => Object.assign(new Error(message), { code });

const actual = await vi.importActual<typeof fs>('node:fs');

/** A store with a hole in its file, on an ext4 that has so many warnings. */
function setUp(mount = { warnings: 0 }) {
  vi.mocked(fs.readlinkSync).mockReturnValue('../../devices/virtual/block/dm-7');
  vi.mocked(fs.readFileSync).mockImplementation(((name: string, encoding: 'utf8') =>
    name === '/sys/fs/ext4/dm-7/warning_count'
      ? `${mount.warnings}\n`
      : actual.readFileSync(name, encoding)) as never);
  const directory = fs.mkdtempSync(join(tmpdir(), 'mvcc-uncommitted-'));
  const path = join(directory, 'store-000001.mdb');
  const reasons: string[] = [];
  const open = () => lmdbBackend({ directory, mapSizeBytes: 2 ** 30 }, ({ reason }) => reasons.push(reason));
  onTestFinished(() => {
    vi.resetAllMocks();
    fs.rmSync(directory, { recursive: true });
  });
  const writer = open().openWriter();
  writer.write((tx) => {
    tx.put('runs', Buffer.from('gone'), new Uint8Array(HOLE_PAGES * PAGE_BYTES).fill(1));
    tx.put('runs', Buffer.from('kept'), new Uint8Array(20 * PAGE_BYTES).fill(2));
    tx.remove('runs', Buffer.from('gone'));
  });
  writer.close();
  const failCommit = (error: Error): void => {
    const failing = open().openWriter();
    expect(() =>
      failing.write(() => {
        throw error;
      }),
    ).toThrow();
    failing.close();
  };
  /** Starts, and returns how many pages that wrote. */
  const start = (): number => {
    const before = actual.readFileSync(path);
    const { mock } = vi.mocked(fs.writeSync).mockClear();
    open();
    expect(actual.readFileSync(path).equals(before)).toBe(true);
    const written = mock.results.map(({ type, value }) => (type === 'return' ? value : 0));
    return written.reduce((sum, bytes) => sum + bytes, 0) / PAGE_BYTES;
  };
  return { failCommit, start, reasons };
}

test('case-16 every start writes the meta pages again, since the disk may hold others than the cache', () => {
  expect(setUp().start()).toBe(2);
  expect(fs.fdatasyncSync).toHaveBeenCalled();
});

test('case-16 the start after an I/O error writes the holes of the file past the cache, and no other does', () => {
  const { failCommit, start } = setUp();
  failCommit(errorOf('ENOSPC'));
  expect(start()).toBe(2);
  failCommit(new Error('Input/output error'));
  expect(start()).toBeGreaterThan(HOLE_PAGES);
  const direct = fs.constants.O_RDWR | fs.constants.O_DIRECT;
  expect(fs.openSync).toHaveBeenCalledWith(expect.stringMatching(/\.mdb$/), direct);
  expect(start()).toBe(2);
});

test('case-16 so does the start after one whose own sync has failed', () => {
  const { start } = setUp();
  vi.mocked(fs.fdatasyncSync).mockThrowOnce(errorOf('EIO'));
  expect(start).toThrow('EIO');
  expect(start()).toBeGreaterThan(HOLE_PAGES);
});

test('a start that may not open the file does not make the next one read all of it', () => {
  const { start, reasons } = setUp();
  vi.mocked(fs.openSync).mockImplementation((path, flags, mode) => {
    if (flags === 'r+') throw errorOf('EACCES');
    return actual.openSync(path, flags, mode);
  });
  expect(start).toThrow('EACCES');
  vi.mocked(fs.openSync).mockReset();
  expect(start()).toBe(2);
  expect(reasons).toEqual([]);
});

test.each(['ENOSPC', 'EINVAL'])('case-18 a start goes on if a hole is refused with %s', (code) => {
  const { failCommit, start } = setUp();
  failCommit(errorOf('EIO'));
  vi.mocked(fs.writeSync).mockReturnValueOnce(0).mockThrowOnce(errorOf(code));
  start();
  expect(start()).toBe(2);
});

test('case-16 if the holes cannot be written, the next start tries again', () => {
  const { failCommit, start } = setUp();
  failCommit(errorOf('EIO'));
  vi.mocked(fs.writeSync).mockReturnValueOnce(0).mockThrowOnce(errorOf('EIO'));
  expect(start).toThrow('EIO');
  expect(start()).toBeGreaterThan(HOLE_PAGES);
});

test('case-16 a start after new warnings of ext4 writes the holes too, since a killed run notes nothing', () => {
  const mount = { warnings: 3 };
  const { start } = setUp(mount);
  const fillsAt = (warnings: number): boolean => {
    mount.warnings = warnings;
    return start() > HOLE_PAGES;
  };
  expect([3, 4, 4].map(fillsAt)).toEqual([false, true, false]);
  // Mounted again, twice.
  expect([0, 4, 4, 1].map(fillsAt)).toEqual([false, true, false, true]);
});

test('a start that reads the whole file says why, once', () => {
  const mount = { warnings: 0 };
  const { failCommit, start, reasons } = setUp(mount);
  start();
  mount.warnings++;
  start();
  failCommit(errorOf('EIO'));
  mount.warnings++;
  start();
  expect(reasons).toEqual([expect.stringContaining('ext4'), expect.stringContaining('I/O error')]);
});

test('case-16 case-18 warnings stay new until the holes are written and the count is kept', () => {
  const mount = { warnings: 0 };
  const { start } = setUp(mount);
  mount.warnings = 1;
  vi.mocked(fs.writeSync).mockReturnValueOnce(0).mockThrowOnce(errorOf('EIO'));
  expect(start).toThrow('EIO');
  vi.mocked(fs.writeFileSync).mockThrowOnce(errorOf('ENOSPC'));
  expect(start()).toBeGreaterThan(HOLE_PAGES);
  expect(start()).toBeGreaterThan(HOLE_PAGES);
  expect(start()).toBe(2);
});

test("case-16 an I/O error is noted in musl's wording too", () => {
  const { failCommit, start } = setUp();
  failCommit(Object.assign(new Error('I/O error'), { code: 5 }));
  expect(start()).toBeGreaterThan(HOLE_PAGES);
});

test('case-16 a page that cannot be read does not prevent the start, nor the writing of the others', () => {
  const { failCommit, start } = setUp();
  failCommit(errorOf('EIO'));
  const badAt = 100 * PAGE_BYTES;
  vi.mocked(fs.readSync).mockImplementation(((
    fd: number,
    to: Buffer,
    from: number,
    length: number,
    at: number,
  ) => {
    if (at !== null && at <= badAt && badAt < at + length) throw errorOf('EIO');
    return actual.readSync(fd, to, from, length, at);
  }) as never);
  expect(start()).toBeGreaterThan(HOLE_PAGES);
});
