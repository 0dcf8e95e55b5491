/**
 * Measures exporting a snapshot, building a store from it and installing that store.
 *
 *   node --conditions=@quorate/source packages/mvcc/bench/snapshots.ts [KEYS] [VALUE BYTES]
 */
import type { SnapshotSink, SnapshotSource } from '../src/snapshot-types.ts';
import { benchStore, promised, putMany } from './support.ts';

const keys = Number(process.argv[2] ?? 1_000_000);
const value = new Uint8Array(Number(process.argv[3] ?? 256)).fill(0x61);
const [from, to] = [benchStore(), benchStore()];
let megabytes = 0;

/** The longest turn is how long other work on the main thread would have had to wait. */
async function measure(name: string, work: () => Promise<unknown>): Promise<void> {
  const start = performance.now();
  let lastMs = start;
  let longestMs = 0;
  let watcher = setImmediate(function onTurn() {
    longestMs = Math.max(longestMs, performance.now() - lastMs);
    lastMs = performance.now();
    watcher = setImmediate(onTurn);
  });
  const cpu = process.cpuUsage();
  await work();
  clearImmediate(watcher);
  const seconds = (performance.now() - start) / 1000;
  const { user, system } = process.cpuUsage(cpu);
  console.log(
    `${name}: ${seconds.toFixed(2)} s, ${(megabytes / seconds).toFixed(1)} MB/s,`,
    `CPU ${((user + system) / 1e6).toFixed(2)} s, longest turn ${longestMs.toFixed(1)} ms`,
  );
}

async function exportTo(sink: SnapshotSink | null): Promise<void> {
  const source = (await promised<SnapshotSource | null>((done) => from.openSnapshotSource(done)))!;
  for (megabytes = 0; ;) {
    const chunk = await promised<Uint8Array | null>((done) => source.next(done));
    if (chunk === null) break;
    megabytes += chunk.length / 2 ** 20;
    if (sink !== null) await promised((done) => sink.write(chunk, done));
  }
  if (sink !== null) await promised<unknown>((done) => sink.finish(done));
  source.close();
}

// A permutation of the 32-bit numbers, so that keys arrive in random order.
const nameOf = (i: number): string => (Math.imul(i, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0');
await putMany(from, keys, (i) => Buffer.from(`/registry/pods/default/${nameOf(i)}`), { value });
await promised((done) => from.flushHeads(done));
const sink = to.receiveSnapshot();
await measure('export alone', () => exportTo(null));
await measure('export and build', () => exportTo(sink));
await measure('install', () => promised((done) => to.install(sink, done)));
const fileMb = to.sizes().totalBytes / 2 ** 20;
console.log(`${keys} keys, ${megabytes.toFixed(0)} MB of chunks, ${fileMb.toFixed(0)} MB of file`);
await Promise.all([from.close(), to.close()]);
