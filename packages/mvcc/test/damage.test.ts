/** case-23: what a damaged page does to the rows of a backend must not pass for the store's contents. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Backend, BackendReader, BackendTransaction } from '../src/backend/backend.ts';
import { lmdbBackend } from '../src/backend/lmdb/backend.ts';
import { memoryBackend } from '../src/backend/memory.ts';
import { copyBytes, EMPTY } from '../src/bytes.ts';
import { KeyValueParts, readKeyValue } from '../src/format/key-value.ts';
import { POINTER_BYTES, readMain, readPointerMain, revisionKey } from '../src/format/revision.ts';
import { Part } from '../src/lsm/rows.ts';
import { checkedScan } from '../src/records/checked-scan.ts';
import { readManifest, TREE_NAMES, type TreeName } from '../src/rows/state.ts';
import type { MvccStore } from '../src/store.ts';
import { WatchHub } from '../src/watch/hub.ts';
import { asked, chunksOf, compact, open, put, remove, settled } from './snapshot/stores.ts';
import { watching } from './watch/recorder.ts';

const DAMAGED = "the store's file is damaged";
const ALL = { key: Buffer.of(0), end: Buffer.of(0), limit: 0, revision: 0 };

/** Key N has revision N, from 2 to 39. It is compacted at 20, and the index has the keys up to 29. */
async function filled(): Promise<Backend> {
  const backend = memoryBackend();
  const store = open({ backend }, { limits: { blockKeys: 8 } });
  for (let key = 2; key < 30; key++) {
    put(store, { [key]: 'value' });
    // The oldest run has no filter.
    if (key === 27) await settled((done) => store.flushHeads(done));
  }
  compact(store, 20);
  await settled((done) => store.whenCompacted(20, done));
  await settled((done) => store.flushHeads(done));
  for (let key = 30; key < 40; key++) put(store, { [key]: 'value' });
  const transaction = store.begin(store.appliedIndex + 1, 3);
  transaction.putMeta('leases', Buffer.of(1), EMPTY);
  transaction.commit();
  await settled((done) => store.flush(done));
  // Closing would flush the index.
  backend.beforeCommit = () => expect.unreachable();
  await store.close().catch(() => {});
  return backend.reopen();
}

/** Opens a store after `damage` has changed its rows, or what its reader finds. */
async function openDamaged(damage: (transaction: BackendTransaction, reader: BackendReader) => unknown) {
  const backend = await filled();
  const [writer, reader] = [backend.openWriter(), backend.openReader()];
  writer.write((transaction) => void damage(transaction, reader));
  writer.close();
  reader.refresh();
  vi.spyOn(backend, 'openReader').mockReturnValueOnce(reader);
  const store = open({ backend }, { quietStart: true });
  onTestFinished(() => store.close().catch(() => {}));
  return { store, reader };
}

async function expectFatal(store: MvccStore, read: (store: MvccStore) => unknown): Promise<void> {
  const onFatal = vi.fn();
  store.onFatal(onFatal);
  await expect(async () => read(store)).rejects.toThrow(DAMAGED);
  await setImmediate();
  expect(onFatal).toHaveBeenCalledOnce();
}

function indexRows(transaction: BackendTransaction, part: number) {
  const rows: [key: Uint8Array, value: Uint8Array][] = [];
  transaction.scan('runs', { low: EMPTY, high: null }, (key, value) => {
    if (key[POINTER_BYTES] === part) rows.push([copyBytes(key), copyBytes(value)]);
    return true;
  });
  expect(rows).not.toEqual([]);
  return rows;
}

const flipBitIn = (part: number) => (transaction: BackendTransaction) => {
  for (const [key, value] of indexRows(transaction, part))
    transaction.put('runs', key, value.with(2, value[2]! ^ 1));
};
const loseChecksums = (transaction: BackendTransaction) => {
  for (const [key] of indexRows(transaction, Part.checksums)) transaction.remove('runs', key);
};
const blank = (main: number) => (transaction: BackendTransaction) =>
  transaction.put('log', revisionKey(main, 0), new Uint8Array(30));
const lose = (main: number) => (transaction: BackendTransaction) =>
  transaction.remove('log', revisionKey(main, 0));
/** A forward scan does not find this revision, and then either goes on or ends. */
const overlook = (main: number, goesOn: boolean) => (_: unknown, reader: BackendReader) => {
  const { scan } = reader;
  reader.scan = (table, range, visit) =>
    scan(table, range, (key, value) =>
      table === 'log' && !range.reverse && readMain(key, 0) === main ? goesOn : visit(key, value),
    );
};
const hideTable = (hidden: string) => (_: unknown, reader: BackendReader) => {
  const { scan } = reader;
  reader.scan = (table, range, visit) => (table === hidden ? undefined : scan(table, range, visit));
};
const hideRow = (from: string, name: string) => (_: unknown, reader: BackendReader) => {
  const { get } = reader;
  reader.get = (table, key) =>
    table === from && Buffer.from(name).equals(key) ? undefined : get(table, key);
};

const get = (store: MvccStore) => store.get(Buffer.from('10'))?.value;
const list = (store: MvccStore) => asked((done) => store.rangePage(ALL, done));
const replay = (store: MvccStore) => store.readEvents(22, 1 << 20);
const cleanUp = (store: MvccStore) => {
  compact(store, 29);
  return settled((done) => store.whenCompacted(29, done));
};

test.each([
  ['a gap among the unindexed records', lose(35)],
  ['no last record', lose(39)],
  ['a changed fence', flipBitIn(Part.fences)],
  ['an index that has lost its checksums', loseChecksums],
  ['hidden rows of meta', hideTable('meta')],
  ['a hidden row of state', hideRow('state', 'removal')],
])('a store with %s does not open', async (_, damage) => {
  await expect(openDamaged(damage)).rejects.toThrow(DAMAGED);
});

test.each([
  ['a get through a changed block', get, flipBitIn(Part.block)],
  ['a get through a changed filter', get, flipBitIn(Part.filter)],
  ['a get of a blank record', get, blank(10)],
  ['a list without a record from before the compaction', list, lose(10)],
  ['a list without a later one', list, lose(25)],
  ['a snapshot with a blank record', chunksOf, blank(10)],
  ['a snapshot that ends early', chunksOf, overlook(10, false)],
  ['a snapshot that skips', chunksOf, overlook(10, true)],
  ['a replay that begins late', replay, overlook(22, true)],
  ['a removal over a blank record', cleanUp, blank(25)],
])('%s fails, and stops the store', async (_, read, damage) => {
  await expectFatal((await openDamaged(damage)).store, read);
});

test('so does a snapshot that misses rows of meta', async () => {
  const { store, reader } = await openDamaged(() => {});
  hideTable('meta')(null, reader);
  await expectFatal(store, chunksOf);
});

test('a watch that meets damage gets nothing more, and leaves the report to the store', async () => {
  const { store } = await openDamaged(blank(25));
  const onFatal = vi.fn();
  store.onFatal(onFatal);
  const turns: (() => void)[] = [];
  const hub = new WatchHub(store, {
    monotonicMs: () => 0,
    afterPoll: (turn) => void turns.push(turn),
    setTimer: () => ({ cancel() {} }),
    randomInt: () => 0,
  });
  const told = vi.fn();
  const stream = hub.openStream({ isFull: () => false, onEvents: told, onProgress: told, onCompacted: told });
  stream.create(watching('25', { startRevision: 22 }));
  for (let turn = 0; turn < 10; turn++) turns.shift()?.();
  await setImmediate();
  expect(onFatal).toHaveBeenCalledOnce();
  expect(told).not.toHaveBeenCalled();
});

test('damage is still fatal after a defragmentation', async () => {
  const { store } = await openDamaged(blank(10));
  await settled((done) => store.defragment(done));
  await expectFatal(store, get);
});

/** A store with ten keys in its index, which has read none of them from there. */
async function indexed() {
  const backend = memoryBackend();
  const reader = backend.openReader();
  vi.spyOn(backend, 'openReader').mockReturnValueOnce(reader);
  const store = open({ backend }, { limits: { headCacheBytes: 0 } });
  onTestFinished(() => store.close().catch(() => {}));
  const onFatal = vi.fn();
  store.onFatal(onFatal);
  for (let key = 0; key < 10; key++) put(store, { [key]: 'value' });
  await settled((done) => store.flushHeads(done));
  const getRow = reader.get.bind(reader);
  /** From then on, the newest run of that tree has no rows. */
  const loseRun = (tree: TreeName, after = -1): void => {
    reader.get = (table, key) => {
      const run = table === 'runs' ? readManifest(reader).trees[tree][0] : undefined;
      const isLost = run !== undefined && run.id > after && run.id === readPointerMain(key, 0);
      return isLost ? undefined : getRow(table, key);
    };
  };
  return { store, reader, onFatal, loseRun };
}

test.each(TREE_NAMES)(
  'a new run of %s keys that cannot be read stops the store, and throws at nobody',
  async (tree) => {
    const { store, reader, onFatal, loseRun } = await indexed();
    put(store, { a: 'value', b: 'value' }, 1n);
    remove(store, '0');
    loseRun(tree, readManifest(reader).nextRun - 1);
    await expect(settled((done) => store.flushHeads(done))).rejects.toThrow(DAMAGED);
    expect(onFatal).toHaveBeenCalledOnce();
    // The changes are still in memory, and must not count twice.
    expect(store.rangeSync({ ...ALL, countOnly: true }).count).toBe(11);
  },
);

test('so does damage that the beginning of a flush meets', async () => {
  const { store, onFatal, loseRun } = await indexed();
  put(store, { 0: 'again' });
  loseRun('live');
  const done = vi.fn();
  store.flushHeads(done);
  expect(onFatal).toHaveBeenCalledOnce();
  expect(done.mock.calls).toEqual(onFatal.mock.calls);
});

test('damage that one waiter for a flush meets leaves no other waiting, so the store still closes', async () => {
  const { store, onFatal, loseRun } = await indexed();
  put(store, { a: 'value' });
  const other = vi.fn();
  store.flush(() => {
    loseRun('live');
    store.rangeSync(ALL);
  });
  store.flush(other);
  const onClosed = vi.fn();
  store.close().catch(onClosed);
  await vi.waitFor(() => expect(onFatal).toHaveBeenCalledOnce());
  expect(other.mock.calls).toEqual(onFatal.mock.calls);
  await vi.waitFor(() => expect(onClosed.mock.calls).toEqual(onFatal.mock.calls));
});

test('a read of the past does not search for a tombstone that a compaction has removed', async () => {
  const backend = memoryBackend();
  const reader = backend.openReader();
  vi.spyOn(backend, 'openReader').mockReturnValueOnce(reader);
  const store = open({ backend });
  onTestFinished(() => store.close());
  put(store, { key: 'first' });
  remove(store, 'key');
  put(store, { other: 'value' });
  put(store, { key: 'second' });
  compact(store, 4);
  await settled((done) => store.whenCompacted(4, done));
  store.releaseMemory();
  const scan = vi.spyOn(reader, 'scan');
  expect(store.rangeSync({ ...ALL, revision: 4 }).records).toHaveLength(1);
  expect(scan).not.toHaveBeenCalled();
});

test('a damaged length does not lead out of its record', () => {
  const parts = new KeyValueParts();
  readKeyValue(Buffer.from('\x0a\x09key, and the next record'), 0, 5, parts);
  expect(parts).toMatchObject({ keyStart: 2, keyEnd: 5 });
});

const SECTOR_BYTES = 512;
const PAGE_BYTES = 4096;
const VALUE = 'v'.repeat(100);
const END_REVISION = 62;

/** A closed store on disk with a record for each revision, and the sectors that hold only such rows. */
async function onDisk() {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-damage-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = open({ directory }, { inThread: true });
  for (let key = 2; key < END_REVISION; key++) put(store, { [key]: VALUE });
  await settled((done) => store.flushHeads(done));
  await store.close();
  const path = join(directory, 'store-000001.mdb');
  const intact = readFileSync(path);
  const sectors = Array.from({ length: intact.length / SECTOR_BYTES }, (_, at) => at * SECTOR_BYTES).filter(
    (at) => at % PAGE_BYTES !== 0 && intact.subarray(at, at + SECTOR_BYTES).includes(VALUE),
  );
  const blankSector = (at: number) => writeFileSync(path, Buffer.from(intact).fill(0, at, at + SECTOR_BYTES));
  return { directory, sectors, blankSector };
}

test.each([
  ['in place', undefined],
  ['through the binding', 1],
])(
  'wherever a scan %s of a file with a blank sector begins and ends, it is complete or fails',
  async (_, memoryBytes) => {
    const { directory, sectors, blankSector } = await onDisk();
    expect(sectors.length).toBeGreaterThan(10);
    const incomplete: string[] = [];
    for (const sector of sectors) {
      blankSector(sector);
      const reader = lmdbBackend({ directory, mapSizeBytes: 1 << 24, memoryBytes }).openReader();
      for (let from = 2; from < END_REVISION; from++) {
        for (const end of [from + 1, Math.min(from + 7, END_REVISION), END_REVISION]) {
          let found = 0;
          try {
            checkedScan(reader, from, 0, end, () => ++found > 0);
            if (found !== end - from) incomplete.push(`sector ${sector}: ${found} in [${from}, ${end})`);
          } catch (error) {
            expect((error as Error).message).toContain(DAMAGED);
          }
        }
      }
      reader.close();
    }
    expect(incomplete).toEqual([]);
  },
);

test('a defragmentation that meets damage stops the store', async () => {
  const { directory, sectors, blankSector } = await onDisk();
  blankSector(sectors[2]!);
  const store = open({ directory }, { inThread: true });
  onTestFinished(() => store.close().catch(() => {}));
  await expectFatal(store, () => settled((done) => store.defragment(done)));
});
