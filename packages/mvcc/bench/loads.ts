/**
 * The loads for which the store's optional mechanisms exist. Each prints one figure, of which less is better.
 *
 *   node --conditions=@quorate/source packages/mvcc/bench/loads.ts LOAD...
 */
import { execFileSync } from 'node:child_process';
import { setImmediate as turn } from 'node:timers/promises';
import { successor } from '../src/bytes.ts';
import { keyValueBytes, writeKeyValue } from '../src/format/key-value.ts';
import type { StoreLimits } from '../src/options.ts';
import { buildStore } from '../src/snapshot/store-builder.ts';
import { type MvccStore, openStore } from '../src/store.ts';
import type { KeyRange, RangePage, WriteTransaction } from '../src/types.ts';
import {
  benchStore,
  clock,
  compactTo,
  nextRandom,
  podKey,
  procField,
  promised,
  putMany,
  temporaryFolder,
  VALUE,
} from './support.ts';

/** A prime, which scatters neighbouring keys over the log. */
const STRIDE = 7_919;
const POD = new Uint8Array(1_500);
const ALL = { key: Buffer.from('/'), end: Buffer.from('0'), revision: 0, limit: 0 };
const WARMUP_US = 1_500_000;
const MEASURED_US = 1_000_000;

const keysFrom = (first: number, count: number): KeyRange => ({
  key: podKey(first),
  end: podKey(first + count),
});

async function filled(
  keys: number,
  value: Uint8Array = VALUE,
  limits: Partial<StoreLimits> = {},
): Promise<MvccStore> {
  const store = benchStore(temporaryFolder(), limits);
  await putMany(store, keys, (i) => podKey((i * STRIDE) % keys), { value });
  return store;
}

function write(store: MvccStore, change: (transaction: WriteTransaction) => void): void {
  const transaction = store.begin(store.appliedIndex + 1, 1);
  change(transaction);
  transaction.commit();
}

function page(store: MvccStore, range: KeyRange, limit = 0, revision = 0): RangePage {
  const read = store.rangePageSync({ ...range, revision, limit });
  read.release?.();
  return read;
}

function cpuUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

/** Repeats `call`, and returns the CPU time of one. */
async function timed(call: () => unknown): Promise<string> {
  let each = 0;
  for (const lengthUs of [WARMUP_US, MEASURED_US]) {
    const beganUs = cpuUs();
    let calls = 0;
    for (; cpuUs() < beganUs + lengthUs; await turn())
      for (const turnEndMs = performance.now() + 1; performance.now() < turnEndMs; calls++) call();
    each = (cpuUs() - beganUs) / calls;
  }
  return `${each.toFixed(1)} us`;
}

/** Lists 250 of 5,000 pods, and updates one after every other list. */
async function namespaces(limits: Partial<StoreLimits>): Promise<string> {
  const pods = 5_000;
  const store = await filled(pods, POD, limits);
  return timed(() => {
    page(store, keysFrom(250 * nextRandom(pods / 250), 250));
    if (nextRandom(2) === 0) write(store, (to) => to.put(podKey(nextRandom(pods)), POD, 0n));
  });
}

/** Takes the first item of a queue and adds one, after 50,000 have been taken. */
async function queue(): Promise<string> {
  const store = await filled(100_000);
  let first = 0;
  const step = (): void => {
    write(store, (to) => to.deleteRange({ key: podKey(first), end: null }));
    write(store, (to) => to.put(podKey(100_000 + first++), VALUE, 0n));
  };
  for (await promised((done) => store.flushHeads(done)); first < 30_000; await turn())
    for (let i = 0; i < 50; i++) step();
  return timed(() => {
    page(store, ALL, 1);
    step();
  });
}

const LOADS: Record<string, () => Promise<string>> = {
  async ranges() {
    const store = await filled(20_000);
    return timed(() => page(store, keysFrom(nextRandom(19_900), 100)));
  },
  async 'short-ranges'() {
    const store = await filled(50_000);
    return timed(() => {
      if (nextRandom(4) > 0) page(store, keysFrom(nextRandom(49_900), 2));
      else write(store, (to) => to.put(podKey(nextRandom(50_000)), VALUE, 0n));
    });
  },
  namespaces: () => namespaces({}),
  /** The pods take twice as much as the cache holds. */
  'many-namespaces': () => namespaces({ rangeCacheBytes: 4 << 20 }),
  /** Lists all keys in pages of 500, at the revision of the first page, beside updates and new keys. */
  async pages() {
    const store = await filled(50_000);
    return timed(() => {
      const { revision } = store;
      for (let key: Uint8Array | null = ALL.key; key !== null;) {
        const { lastKey }: RangePage = page(store, { ...ALL, key }, 500, revision);
        key = lastKey && successor(lastKey);
        write(store, (to) => to.put(podKey(nextRandom(55_000)), VALUE, 0n));
      }
    });
  },
  queue,
  async 'last-key'() {
    const store = await filled(20_000);
    return timed(() => store.rangeSync({ ...ALL, limit: 1, rankBy: 'highest-key' }));
  },
  /** Gets from an index that has several runs. */
  async gets() {
    const store = await filled(250_000);
    return timed(() => store.get(podKey(nextRandom(250_000)))?.encoded);
  },
  /** Opens a store whose newest heads are not on disk, and reads a range. */
  async restart() {
    const folder = temporaryFolder();
    const store = benchStore(folder, { headEntries: 1e6 });
    await putMany(store, 15_000, (i) => podKey((i * STRIDE) % 15_000));
    await store.close();
    const beganUs = cpuUs();
    page(benchStore(folder), ALL, 1);
    return `${((cpuUs() - beganUs) / 1_000).toFixed(0)} ms`;
  },
  async restore() {
    const records = Array.from({ length: 400_000 }, (_, i) => {
      const [key, main] = [podKey((i * STRIDE) % 400_000), i + 2];
      const encoded = new Uint8Array(keyValueBytes(key.length, main, main, 1, VALUE.length, 0n));
      writeKeyValue(encoded, 0, key, main, main, 1, VALUE, 0n);
      return { main, sub: 0, tombstone: false, encoded };
    });
    const beganMs = performance.now();
    const builder = buildStore({ storage: { directory: temporaryFolder() }, afterPoll: setImmediate });
    builder.addRecords(records);
    const info = { appliedIndex: 1, appliedTerm: 1, revision: records.length + 1, compactRevision: -1 };
    await promised((done) => builder.finish(info, done));
    return `${(performance.now() - beganMs).toFixed(0)} ms`;
  },
  /** The bytes that a get reads from the disk, in a file that exceeds the memory. It needs GNU dd. */
  async 'cold-gets'() {
    const directory = temporaryFolder();
    const writer = benchStore(directory);
    await putMany(writer, 40_000, podKey, { value: POD });
    await promised((done) => writer.flushHeads(done));
    await writer.close();
    execFileSync('dd', [`if=${directory}/store-000001.mdb`, 'iflag=nocache', 'count=0', 'status=none']);
    const store = openStore({ storage: { directory }, ...clock, memoryBytes: 1e6 });
    const before = procField('io', 'read_bytes');
    for (let i = 0; i < 100; i++) store.get(podKey(nextRandom(40_000)))?.peekValue?.();
    return `${((procField('io', 'read_bytes') - before) / 100e3).toFixed(0)} kB`;
  },
  async updates() {
    const store = await filled(100_000);
    const beganUs = cpuUs();
    await putMany(store, 200_000, () => podKey(nextRandom(100_000)));
    return `${((cpuUs() - beganUs) / 200_000).toFixed(1)} us`;
  },
  /** The pages in use after random updates and compactions. */
  async space() {
    const store = await filled(40_000);
    for (let round = 0; round < 8; round++) {
      await putMany(store, 10_000, () => podKey(nextRandom(40_000)));
      await compactTo(store, store.revision);
    }
    return `${(store.sizes().inUseBytes / 1e6).toFixed(1)} MB`;
  },
  /** Ends 60,000 leases with a key each, as keys with a TTL have them, 500 at a time. */
  async expiry() {
    const store = benchStore();
    const batches = Array.from({ length: 120 }, (_, batch) =>
      Array.from({ length: 500 }, (_, i) => BigInt(1 + 500 * batch + i)),
    );
    const forEach = async (change: (to: WriteTransaction, leases: bigint[]) => void): Promise<void> => {
      for (const leases of batches) {
        write(store, (to) => change(to, leases));
        await promised((done) => store.flush(done));
      }
    };
    await forEach((to, leases) => {
      for (const lease of leases) to.put(podKey((Number(lease) * STRIDE) % 60_000), VALUE, lease);
    });
    const beganUs = cpuUs();
    await forEach((to, leases) => to.run(to.deleteLeasedInSteps(leases)));
    return `${((cpuUs() - beganUs) / 60_000).toFixed(1)} us`;
  },
  /** Reads the first key of a lease that has just lost 10,000, as the permission check of a put does. */
  async 'leased-queue'() {
    const store = benchStore();
    write(store, (to) => {
      for (let i = 0; i < 20_000; i++) to.put(podKey(i), VALUE, 1n);
    });
    await promised((done) => store.flushHeads(done));
    write(store, (to) => to.deleteRange(keysFrom(0, 10_000)));
    return timed(() => store.leaseKeys(1n, undefined, 1));
  },
};

for (const name of process.argv.slice(2)) {
  const load = LOADS[name];
  if (load === undefined) throw new Error(`the loads are ${Object.keys(LOADS).join(', ')}, not ${name}`);
  console.log(`${name}: ${await load()}`);
}
process.exit();
