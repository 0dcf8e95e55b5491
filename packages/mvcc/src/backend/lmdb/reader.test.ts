import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { EMPTY } from '../../bytes.ts';
import { backendError } from './errors.ts';
import { openFile } from './open.ts';
import { LmdbReader } from './reader.ts';

test.each([
  ['MDB_CORRUPTED: Located page was wrong type', 2],
  ['MDB_PAGE_NOTFOUND: Requested page not found', 2],
  ['MDB_BAD_TXN: Transaction must abort: Invalid dupdata flag with no mc_xcursor', 2],
  ['MDB_BAD_TXN: Transaction must abort', 0],
  ['MDB_READERS_FULL: Environment maxreaders limit reached', 0],
])('case-23 two reads that fail with "%s" report damage %d times', (message, reports) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-reader-'));
  const file = openFile(join(directory, 'store.mdb'), { mapSizeBytes: 1 << 20 });
  const reader = new LmdbReader(file);
  onTestFinished(() => {
    reader.close();
    rmSync(directory, { recursive: true });
  });
  let thrown = message;
  const fail = (): never => {
    throw new Error(thrown);
  };
  Object.assign(file.tables.log!, { getRange: fail, getBinaryFast: fail });
  reader.onCorruption = vi.fn();
  const all = { low: EMPTY, high: null };
  expect(() => reader.get('log', Uint8Array.of(1))).toThrow(message);
  expect(() => reader.scan('log', all, () => true)).toThrow(message);
  expect(reader.onCorruption).toHaveBeenCalledTimes(reports);
  // The same goes for a write, and for reads in the transaction that is left.
  expect(backendError(new Error(message)).code === 'CORRUPTED').toBe(reports > 0);
  thrown = 'MDB_BAD_TXN: Transaction must abort';
  expect(() => reader.get('log', Uint8Array.of(1))).toThrow(reports > 0 ? message : thrown);
});
