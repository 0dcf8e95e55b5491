/** The meta tables hold leases, users and roles. A client chooses those names, and their number. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { StoreOptions } from '../src/options.ts';
import type { MvccStore } from '../src/store.ts';
import { asked, carry, open, settled } from './snapshot/stores.ts';

function openOnDisk(options: Partial<StoreOptions> = {}): MvccStore {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-meta-'));
  const store = open({ directory }, { inThread: true, ...options });
  onTestFinished(() => store.close().then(() => rmSync(directory, { recursive: true })));
  return store;
}

/** Writes the rows to the file. A null value removes one. */
function write(store: MvccStore, table: string, rows: Iterable<[string, string | null]>): Promise<void> {
  const transaction = store.begin(store.appliedIndex + 1, 1);
  for (const [key, value] of rows) {
    if (value === null) transaction.removeMeta(table, Buffer.from(key));
    else transaction.putMeta(table, Buffer.from(key), Buffer.from(value));
  }
  transaction.commit();
  return settled((done) => store.flush(done));
}

const textOf = (bytes: Uint8Array | null) => bytes && Buffer.from(bytes).toString();

function rowsOf(store: MvccStore, table: string): unknown[] {
  const rows: unknown[] = [];
  store.scanMeta(table, (key, value) => rows.push([textOf(key), textOf(value)]) > 0);
  return rows;
}

/** Those of over 1,900 bytes share a row of the file if they begin alike. */
const LONG_KEYS = ['a', 'b'].flatMap((letter) =>
  ['', '\0', '\0\0', 'a', 'ab', 'z'.repeat(3_000)].map((suffix) => letter.repeat(1_900) + suffix),
);

test('keys beyond the limit of LMDB are written, replaced, found and removed like others', async () => {
  const store = openOnDisk();
  const model = new Map<string, string>();
  const steps = Array.from({ length: 100 }, (_, step) => LONG_KEYS[(step * step + 3 * step) % 13] ?? 'b');
  const removals = [...LONG_KEYS, 'b'].map((key): [string, null] => [key, null]);
  const changes = steps.map((key, step): [string, string | null] => [key, step % 3 ? `${step}` : null]);
  for (const [key, value] of [...LONG_KEYS.map((key) => [key, ''] as const), ...changes, ...removals]) {
    await write(store, 't', [[key, value]]);
    if (value === null) model.delete(key);
    else model.set(key, value);
    expect(rowsOf(store, 't')).toEqual([...model].sort(([a], [b]) => (a < b ? -1 : 1)));
    for (const key of LONG_KEYS)
      expect(textOf(store.getMeta('t', Buffer.from(key)))).toBe(model.get(key) ?? null);
  }
});

test('a removal hides its row before it is flushed', async () => {
  const store = openOnDisk();
  await write(store, 't', [['key', 'value']]);
  const flushed = write(store, 't', [['key', null]]);
  expect([store.getMeta('t', Buffer.from('key')), rowsOf(store, 't')]).toEqual([null, []]);
  await flushed;
});

test('a snapshot and a hash that run out of time among the rows go on where they stopped', async () => {
  const rows = (prefix: string) =>
    Array.from({ length: 1_500 }, (_, n): [string, string] => [`${prefix}${1_000 + n}`, 'v'.repeat(n % 500)]);
  let nowMs = 0;
  const hurried = openOnDisk({ monotonicMs: () => (nowMs += 100) });
  await write(hurried, 't', [...rows('a'), ...rows('b'.repeat(1_900)), ...rows('c')]);
  await write(hurried, 'u', rows('a'));
  const calm = openOnDisk({ monotonicMs: () => 0 });
  await carry(hurried, calm);
  for (const table of ['t', 'u']) expect(rowsOf(calm, table)).toEqual(rowsOf(hurried, table));
  expect(await asked((done) => hurried.hash(done))).toBe(await asked((done) => calm.hash(done)));
});
