/**
 * The floor under every batch that crosses the relay: the CPU time of a bare Node thread that is woken by a
 * message and answers it.
 *
 *     node packages/grpc-server/bench/wake-up.ts
 */
import { isMainThread, parentPort, Worker } from 'node:worker_threads';

const ROUNDS = 10_000;
/** The other thread works this long between two messages, so that this one goes to sleep. */
const WORK_MS = 0.1;

if (isMainThread) {
  const worker = new Worker(new URL(import.meta.url));
  let rounds = 0;
  let warm = process.threadCpuUsage();
  worker.on('message', () => {
    worker.postMessage(0);
    if (++rounds === ROUNDS) warm = process.threadCpuUsage();
    if (rounds < 2 * ROUNDS) return;
    const { user, system } = process.threadCpuUsage(warm);
    console.log(`${((user + system) / ROUNDS).toFixed(1)} us a wake-up`);
    process.exit(0);
  });
} else {
  parentPort!.postMessage(0);
  parentPort!.on('message', () => {
    const untilMs = performance.now() + WORK_MS;
    while (performance.now() < untilMs);
    parentPort!.postMessage(0);
  });
}
