/** case-23: a byte that has changed in a store's file reaches no answer, hash or snapshot. */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { lmdbBackend } from '../src/backend/lmdb/backend.ts';
import { BRANCH, LEAF, NODE_TABLE_END_AT, PAGE_BYTES, pageFlags } from '../src/backend/lmdb/pages.ts';
import { Part, rowKey } from '../src/lsm/rows.ts';
import { readManifest } from '../src/rows/state.ts';
import { checkStoreFolder } from '../src/scrub.ts';
import type { MvccStore } from '../src/store.ts';
import { asked, chunksOf, compact, open, put, settled } from './snapshot/stores.ts';

const DAMAGED = "the store's file is damaged";
const ALL = { key: Buffer.of(0), end: Buffer.of(0), limit: 0, revision: 0 };
const FILE = 'store-000001.mdb';
/** `small` and `large` have these values at this revision, and others at the next. */
const PAST = 2;

const base = mkdtempSync(join(tmpdir(), 'quorate-changed-'));
const intact = join(base, 'intact');
afterAll(() => rmSync(base, { recursive: true }));
beforeAll(async () => {
  const store = open({ directory: intact }, { inThread: true });
  const large = (marker: string) => marker.padStart(6_000, '.').padEnd(12_000, '.');
  put(store, { small: 'PAST-SMALL', large: large('PAST-LARGE') });
  put(store, { small: 'NOW-SMALL', large: large('NOW-LARGE') });
  for (let key = 0; key < 200; key++) put(store, { [`other ${key}`]: 'value' });
  const transaction = store.begin(store.appliedIndex + 1, 3);
  transaction.putMeta('users', Buffer.from('META-KEY'), Buffer.from('META-VALUE'));
  transaction.putMeta('v2', Buffer.alloc(3_000), Buffer.from('IN-A-BUCKET'));
  transaction.commit();
  await settled((done) => store.flushHeads(done));
  await store.close();
});

function copyOfIntact(): string {
  const directory = mkdtempSync(join(base, 'copy-'));
  cpSync(intact, directory, { recursive: true });
  return directory;
}

/** Flips a bit in the last byte of each `text`. It writes in place, so that a store that is open sees it. */
function change(directory: string, text: string): string {
  const bytes = readFileSync(join(directory, FILE));
  expect(bytes.includes(text)).toBe(true);
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at)) bytes[at + text.length - 1]! ^= 1;
  writeFileSync(join(directory, FILE), bytes, { flag: 'r+' });
  return directory;
}

function opened(directory: string, memoryBytes?: number): MvccStore {
  const store = open({ directory }, { inThread: true, memoryBytes });
  onTestFinished(() => store.close().catch(() => {}));
  return store;
}

async function expectFatal(store: MvccStore, read: () => unknown): Promise<void> {
  const onFatal = vi.fn();
  store.onFatal(onFatal);
  await expect(async () => read()).rejects.toThrow(DAMAGED);
  await setImmediate();
  expect(onFatal).toHaveBeenCalledOnce();
}

/** @returns the number of steps */
async function scrub(store: MvccStore, maxBytes = 1_000): Promise<number> {
  let steps = 1;
  while (!(await asked<boolean>((done) => store.scrub(maxBytes, done)))) steps++;
  return steps;
}

type Read = (store: MvccStore, key: Uint8Array) => unknown;
const READS: [name: string, age: string, read: Read][] = [
  ['a get', 'NOW', (store, key) => store.get(key)!.value],
  ['a compare of values', 'NOW', (store, key) => store.get(key)!.peekValue()],
  ['a list', 'NOW', (store) => store.rangeSync(ALL)],
  ['a list in wire format', 'NOW', (store) => asked((done) => store.rangePage(ALL, done))],
  ['a filtered list', 'NOW', (store) => asked((done) => store.range({ ...ALL, filter: () => true }, done))],
  ['a get of the past', 'PAST', (store, key) => store.getAt(key, PAST)!.value],
  [
    'a list of the past',
    'PAST',
    (store) => asked((done) => store.rangePage({ ...ALL, revision: PAST }, done)),
  ],
  ['a replay of events', 'PAST', (store) => store.readEvents(PAST, 1 << 20)],
  ['the events of a key', 'PAST', (store, key) => store.readEventsOf([{ key, end: null }], PAST, 1e9)],
  ["an event's previous value", 'PAST', (store, key) => store.getBefore(store.get(key)!)],
  ['HashKV', 'PAST', (store) => asked((done) => store.hashKv(0, done))],
  ['Hash', 'PAST', (store) => asked((done) => store.hash(done))],
  ['a snapshot', 'PAST', chunksOf],
  ['a scrub', 'PAST', (store) => scrub(store)],
];

describe.each([
  ['small', 'in place', undefined],
  ['large', 'in place', undefined],
  ['small', 'through the binding', 1],
  ['large', 'through the binding', 1],
])('a changed byte in a %s value, read %s,', (key, _, memoryBytes) => {
  test.each(READS)('fails %s and stops the store', async (_, age, read) => {
    const store = opened(change(copyOfIntact(), `${age}-${key.toUpperCase()}`), memoryBytes);
    await expectFatal(store, () => read(store, Buffer.from(key)));
  });
});

test.each([LEAF, BRANCH])(
  'a snapshot notices that a page of kind %i counts one node too few',
  async (kind) => {
    const directory = copyOfIntact();
    const bytes = readFileSync(join(directory, FILE));
    for (let at = 0; at < bytes.length; at += PAGE_BYTES) {
      const page = bytes.subarray(at, at + PAGE_BYTES);
      if (pageFlags(page) !== kind || (kind === LEAF && !page.includes('other 100\x10'))) continue;
      page.writeUInt16LE(page.readUInt16LE(NODE_TABLE_END_AT) - 2, NODE_TABLE_END_AT);
    }
    const store = opened(directory);
    writeFileSync(join(directory, FILE), bytes, { flag: 'r+' });
    await expectFatal(store, () => chunksOf(store));
  },
);

test('a defragmentation does not give a changed value a new checksum', async () => {
  const store = opened(change(copyOfIntact(), 'NOW-SMALL'));
  await settled((done) => store.defragment(done));
  await expectFatal(store, () => store.get(Buffer.from('small'))!.value);
});

test('a compaction does not follow the pointers of a changed record', async () => {
  const store = opened(change(copyOfIntact(), 'NOW-SMALL'));
  compact(store, store.revision);
  await expectFatal(store, () => settled((done) => store.whenCompacted(store.revision, done)));
});

const OTHER_ROWS = [
  'META-KEY',
  'META-VALUE',
  'IN-A-BUCKET',
  '"term":3',
  '"format":3',
  '"watermark":2',
  'manifest',
];

test.each(OTHER_ROWS)('a store with a changed byte in %s does not open', (text) => {
  expect(() => opened(change(copyOfIntact(), text))).toThrow(DAMAGED);
});

test.each<[string, (store: MvccStore) => unknown]>([
  ['a get', (store) => store.getMeta('users', Buffer.from('META-KEY'))],
  ['a scan', (store) => store.scanMeta('users', () => true)],
  ['a hash', (store) => asked((done) => store.hash(done))],
  ['a snapshot', chunksOf],
])('a row of meta that changes while the store is open fails %s', async (_, read) => {
  for (const text of ['META-KEY', 'META-VALUE']) {
    const directory = copyOfIntact();
    const store = opened(directory);
    change(directory, text);
    await expectFatal(store, () => read(store));
  }
});

test.each(OTHER_ROWS)('a scrub finds a changed byte in %s', async (text) => {
  const directory = copyOfIntact();
  const store = opened(directory);
  change(directory, text);
  await expectFatal(store, () => scrub(store));
  await store.close().catch(() => {});
  expect(() => checkStoreFolder(directory)).toThrow(DAMAGED);
});

test('a scrub finds a changed byte in a block of the index', async () => {
  const directory = copyOfIntact();
  const writer = lmdbBackend({ directory, mapSizeBytes: 1 << 24 }).openWriter();
  writer.write((transaction) => {
    const key = rowKey(readManifest(transaction).trees.live[0]!.id, 0, Part.block, 0).slice();
    const block = transaction.get('runs', key)!;
    transaction.put('runs', key, block.with(2, block[2]! ^ 1));
  });
  writer.close();
  const store = opened(directory);
  await expectFatal(store, () => scrub(store));
});

test('a scrub of a sound store ends, whatever happens between its steps', async () => {
  const store = opened(copyOfIntact());
  const steps = await scrub(store);
  expect(steps).toBeGreaterThan(30);
  expect(await scrub(store)).toBe(steps);
  for (let step = 0; !(await asked<boolean>((done) => store.scrub(4_000, done))); step++) {
    expect(step).toBeLessThan(steps);
    put(store, { [`other ${step}`]: 'again' });
    compact(store, store.revision);
    await settled((done) => store.flushHeads(done));
    if (step % 5 === 0) await settled((done) => store.defragment(done));
  }
});
