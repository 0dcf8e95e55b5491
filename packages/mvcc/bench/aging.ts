/**
 * Measures a store whose free pages are scattered: values of mixed sizes are overwritten and compacted.
 *
 *   node --conditions=@quorate/source packages/mvcc/bench/aging.ts [KEYS] [PUTS] [ROUNDS] [BYTES] [ENTRIES]
 *
 * Values have about BYTES, except that one in a hundred is ten times as large. Each round makes PUTS random
 * puts, compacts those of the round before, as Kubernetes does, and prints one line of JSON. ENTRIES is
 * `StoreLimits.freeListEntries`.
 */
import { openStore } from '../src/store.ts';
import { clock, compactTo, nextRandom, podKey, promised, putMany, temporaryFolder } from './support.ts';

const [keys = 100_000, puts = 50_000, rounds = 12, bytes = 6_000, freeListEntries = 0] = process.argv
  .slice(2)
  .map(Number);
const FLUSH_BYTES = 2e6;
const largest = new Uint8Array(15 * bytes);
let jobsMs: number[] = [];
const store = openStore({
  storage: { directory: temporaryFolder() },
  ...clock,
  limits: { freeListEntries },
  onCommit: (ms) => jobsMs.push(ms),
});

/** Waits for each flush, so that the writer has the same jobs however long they take. */
async function write(count: number, nextKey: () => number): Promise<void> {
  for (let done = 0, unflushedBytes = 0; done < count; done++) {
    const size = (nextRandom(100) === 0 ? 10 : 1) * (bytes / 2 + nextRandom(bytes));
    await putMany(store, 1, () => podKey(nextKey()), { value: largest.subarray(0, size) });
    unflushedBytes += size;
    if (unflushedBytes < FLUSH_BYTES) continue;
    unflushedBytes = 0;
    await promised((flushed) => store.flush(flushed));
  }
}

let loaded = 0;
await write(keys, () => loaded++);
for (let round = 1; round <= rounds; round++) {
  const { revision } = store;
  const cpuBefore = process.cpuUsage();
  jobsMs = [];
  await write(puts, () => nextRandom(keys));
  await compactTo(store, revision);
  const { user, system } = process.cpuUsage(cpuBefore);
  const { totalBytes, inUseBytes } = store.sizes();
  const figures = {
    round,
    cpuUsPerPut: Math.round((user + system) / puts),
    longestJobMs: Math.round(Math.max(...jobsMs)),
    fileMb: Math.round(totalBytes / 1e6),
    usedMb: Math.round(inUseBytes / 1e6),
  };
  console.log(JSON.stringify(figures));
}
await store.close();
