import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { warmPageCache } from './page-cache.ts';

const MIB = 1024 * 1024;

/** @param onRest runs in the pause before the third chunk; false stops the reading */
async function warm(
  fileBytes: number,
  onRest: (path: string) => unknown = () => {},
  readMs = 0,
  countPageFaults = () => 0,
) {
  const directory = mkdtempSync(join(tmpdir(), 'page-cache-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'store-000003.mdb');
  for (const each of [path, `${path}-lock`]) writeFileSync(each, '');
  truncateSync(path, fileBytes);
  const stop = new AbortController();
  const seen = { restsMs: [] as number[], logged: [] as unknown[] };
  let nowMs = 0;
  await warmPageCache(
    directory,
    20 * MIB,
    stop.signal,
    {
      monotonicMs: () => (nowMs += readMs),
      log: { log: (level, _message, fields) => seen.logged.push({ level, ...fields }) },
      setTimer(delayMs, callback) {
        const count = seen.restsMs.push(delayMs);
        setImmediate(() => (count === 3 && onRest(path) === false ? stop.abort() : callback()));
        return { cancel() {} };
      },
    },
    countPageFaults,
  );
  return seen;
}

test('reads the whole file, and rests longer on a slow disk', async () => {
  expect(await warm(16 * MIB + 1)).toEqual({
    restsMs: [1000, ...Array(17).fill(20)],
    logged: [{ level: 'info', bytes: 16 * MIB + 1 }],
  });
  expect((await warm(16 * MIB, undefined, 50)).restsMs.at(-1)).toBe(100);
});

test('hurries when the member waits for many pages, but not for a few', async () => {
  const pageFaults = [5, 5, 8, 12, 99];
  expect(await warm(16 * MIB, undefined, 0, () => pageFaults.shift()!)).toEqual({
    restsMs: [1000, 20, 20],
    logged: [{ level: 'info', bytes: 16 * MIB }],
  });
});

test.each([15, 21])('leaves a file of %d MiB alone', async (mib) => {
  expect(await warm(mib * MIB)).toEqual({ restsMs: [1000], logged: [] });
});

test('ends quietly when the member stops or the file is replaced', async () => {
  for (const onRest of [() => false, rmSync])
    expect(await warm(16 * MIB, onRest)).toEqual({ restsMs: [1000, 20, 20], logged: [] });
});

test('any other failure is a warning', async () => {
  const { logged } = await warm(16 * MIB, (path) => {
    rmSync(path);
    mkdirSync(path);
  });
  expect(logged).toMatchObject([{ level: 'warn', error: { code: 'EISDIR' } }]);
});
