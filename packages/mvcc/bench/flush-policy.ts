/**
 * Measures a flush policy: CPU and bytes written per put, read latency, stalls, memory and restart time.
 *
 *   node --conditions=@quorate/source --expose-gc packages/mvcc/bench/flush-policy.ts KEYS [PUTS] [k=v ...]
 *
 * Loads KEYS keys in order, does PUTS random puts and prints one line of JSON. `k=v` sets a store limit
 * (`headEntries=50000`). The store is created under TMPDIR. Every million puts, it prints their bytes per put
 * on stderr.
 */

import { spawnSync } from 'node:child_process';
import { monitorEventLoopDelay, performance } from 'node:perf_hooks';
import { setImmediate as turn } from 'node:timers/promises';
import {
  benchStore,
  nextRandom,
  podKey,
  procField,
  promised,
  putMany,
  temporaryFolder,
  writtenBytes,
} from './support.ts';

const [keysText, putsText, ...settings] = process.argv.slice(2);
const keyCount = Number(keysText ?? 100_000);
const putCount = Number(putsText ?? 200_000);
const limits = Object.fromEntries(settings.map((text) => [text.split('=')[0], Number(text.split('=')[1])]));
const loaded = process.env.MVCC_BENCH_LOAD;
const directory = loaded ?? temporaryFolder();
const anonymousMb = (): number => Math.round(procField('status', 'RssAnon') / 1024);
const randomKey = (): Uint8Array => podKey(nextRandom(keyCount));

if (loaded !== undefined) {
  const empty = benchStore(directory, limits);
  await putMany(empty, keyCount, podKey);
  await promised((done) => empty.flushHeads(done));
  await empty.close();
  process.exit(0);
}

// Load in a child process, so that memory is measured as in a member restarted on existing data.
const loadBegan = performance.now();
const child = spawnSync(process.execPath, [...process.execArgv, ...process.argv.slice(1)], {
  env: { ...process.env, MVCC_BENCH_LOAD: directory },
  stdio: 'inherit',
});
if (child.status !== 0) throw new Error('loading failed');
const loadMs = performance.now() - loadBegan;

let store = benchStore(directory, limits);
const startedMb = anonymousMb();
await turn();
globalThis.gc?.();
let busyTurns = 0;
let mainMs = 0;
const delay = monitorEventLoopDelay({ resolution: 1 });
delay.enable();
const cpuBefore = process.cpuUsage();
const bytesBefore = writtenBytes();
const wallBegan = performance.now();
let peakMb = 0;
let reportedBytes = bytesBefore;
for (let done = 0; done < putCount; done += 10_000) {
  const part = await putMany(store, Math.min(10_000, putCount - done), randomKey);
  busyTurns += part.busyTurns;
  mainMs += part.mainMs;
  peakMb = Math.max(peakMb, anonymousMb());
  if ((done + 10_000) % 1e6 !== 0) continue;
  console.error(`${done + 10_000} puts: ${Math.round((writtenBytes() - reportedBytes) / 1e6)} bytes each`);
  reportedBytes = writtenBytes();
}
const wallMs = performance.now() - wallBegan;
const putMainUs = (mainMs * 1000) / putCount;
await promised((done) => store.flushHeads(done));
const cpu = process.cpuUsage(cpuBefore);
const written = writtenBytes() - bytesBefore;
delay.disable();

// Random reads on an idle store; nearly all of them hit LMDB.
const gets = 50_000;
const getBegan = performance.now();
for (let i = 0; i < gets; i++) {
  void store.get(podKey(nextRandom(keyCount)))!.value;
  if (i % 512 === 511) await turn();
}
const getUs = ((performance.now() - getBegan) * 1000) / gets;

const counts = 2_000;
const countBegan = performance.now();
const all = { key: Buffer.from('/'), end: Buffer.from('0'), revision: 0, limit: 10 };
for (let i = 0; i < counts; i++) {
  store.rangeSync(all);
  if (i % 64 === 63) await turn();
}
const limitedRangeUs = ((performance.now() - countBegan) * 1000) / counts;

const scanBegan = performance.now();
for (let i = 0; i < counts; i++) {
  const first = nextRandom(keyCount);
  store.rangeSync({ key: podKey(first), end: podKey(first + 100), revision: 0, limit: 0 });
  if (i % 64 === 63) await turn();
}
const rangeOf100Us = ((performance.now() - scanBegan) * 1000) / counts;

// Worst-case restart: as many unflushed heads as the policy allows.
const lag = Math.min(store.limits.headLagRecords, store.limits.headEntries) - 1_000;
await putMany(store, lag, randomKey);
await store.close();
await turn();
const openBegan = performance.now();
const openCpu = process.cpuUsage();
store = benchStore(directory, limits);
const openMs = performance.now() - openBegan;
const { user, system } = process.cpuUsage(openCpu);
void store.get(podKey(1))!.value;
const restartMs = performance.now() - openBegan;
await store.close();

console.log(
  JSON.stringify({
    keys: keyCount,
    puts: putCount,
    limits,
    loadSec: round(loadMs / 1000),
    putMainUs: round(putMainUs),
    putCpuUs: round((cpu.user + cpu.system) / putCount),
    putWallUs: round((wallMs * 1000) / putCount),
    writtenBytesPerPut: Math.round(written / putCount),
    busyTurns,
    longestStallMs: round(delay.max / 1e6),
    p999StallMs: round(delay.percentile(99.9) / 1e6),
    getUs: round(getUs),
    limitedRangeUs: round(limitedRangeUs),
    rangeOf100Us: round(rangeOf100Us),
    lagAtRestart: lag,
    openMs: round(openMs),
    openCpuMs: round((user + system) / 1000),
    restartMs: round(restartMs),
    anonymousStartMb: startedMb,
    anonymousPeakMb: peakMb,
    maxRssMb: Math.round(process.resourceUsage().maxRSS / 1024),
  }),
);

function round(n: number): number {
  return Math.round(n * 100) / 100;
}
