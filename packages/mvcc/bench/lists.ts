/**
 * The CPU time of lists, in us a key, with keys as long as Kubernetes's.
 *
 *     node packages/mvcc/bench/lists.ts [KEYS]
 */
import { setImmediate as turn } from 'node:timers/promises';
import type { MvccStore } from '../src/store.ts';
import { benchStore, nextRandom, putMany, temporaryFolder } from './support.ts';

const KEYS = Number(process.argv[2] ?? 50_000);
const ROUNDS = 21;
/** A prime, which scatters the keys over the log. */
const STRIDE = 7_919;
const ALL = { key: Buffer.from('/'), end: Buffer.from('0'), revision: 0, limit: 0 };

const keyOf = (n: number) =>
  Buffer.from(`/registry/pods/team-payments-production/checkout-service-7d9f8b6c5d-${1e7 + n}`);

/** Prints the median. 2 % of the keys change before each round. */
async function measure(name: string, store: MvccStore, read: () => unknown): Promise<void> {
  const times: number[] = [];
  while (times.length < ROUNDS) {
    await putMany(store, KEYS / 50, () => keyOf(nextRandom(KEYS)));
    const before = process.cpuUsage();
    read();
    await turn();
    const { user, system } = process.cpuUsage(before);
    times.push((user + system) / KEYS);
  }
  console.log(`${name}: ${times.sort((a, b) => a - b)[ROUNDS >> 1]!.toFixed(2)}`);
}

const folder = temporaryFolder();
const uncached = benchStore(folder, { rangeCacheBytes: 0 });
await putMany(uncached, KEYS, (i) => keyOf((i * STRIDE) % KEYS));
await measure('without the cache', uncached, () => uncached.rangePageSync(ALL));
await measure('keys only', uncached, () => uncached.rangeSync({ ...ALL, keysOnly: true }));
await uncached.close();
const cached = benchStore(folder);
await measure('with the cache', cached, () => cached.rangePageSync(ALL));
await cached.close();
