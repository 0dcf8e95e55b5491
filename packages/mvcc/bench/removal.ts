/**
 * Measures bytes written and CPU time (both threads) per record removed after a compaction.
 *
 *   node --conditions=@quorate/source packages/mvcc/bench/removal.ts [KEYS] [OVERWRITES]
 */
import { performance } from 'node:perf_hooks';
import { benchStore, compactTo, nextRandom, podKey, promised, putMany, writtenBytes } from './support.ts';

const keys = Number(process.argv[2] ?? 100_000);
const puts = Number(process.argv[3] ?? 100_000);
const store = benchStore();
await putMany(store, keys + puts, (i) => podKey(i < keys ? i : nextRandom(keys)));
await promised((done) => store.flushHeads(done));
const bytesBefore = writtenBytes();
const cpuBefore = process.cpuUsage();
const beganMs = performance.now();
await compactTo(store, store.revision);
const { user, system } = process.cpuUsage(cpuBefore);
console.log(
  JSON.stringify({
    keys,
    puts,
    bytesPerRecord: Math.round((writtenBytes() - bytesBefore) / puts),
    cpuUsPerRecord: Math.round(((user + system) / puts) * 10) / 10,
    ms: Math.round(performance.now() - beganMs),
  }),
);
await store.close();
