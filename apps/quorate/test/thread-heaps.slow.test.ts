import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test } from 'vitest';
import { ThreadHeaps } from '../src/memory/thread-heaps.ts';

test('a connection thread counts from its first message on, so a spare leaves nothing behind', async () => {
  const heaps = new ThreadHeaps();
  const program = `
    const { parentPort } = require('node:worker_threads');
    import(${JSON.stringify(new URL('../src/memory/thread-heaps.ts', import.meta.url).href)}).then(({ submitHeap }) => {
      submitHeap(true);
      parentPort.on('message', () => {});
      setTimeout(() => parentPort.postMessage('a tick has passed'), 1_100);
    });`;
  const worker = new Worker(program, { eval: true });
  onTestFinished(async () => void (await worker.terminate()));
  await once(worker, 'message');
  expect(heaps.footprintBytes).toBe(0);
  worker.postMessage('serve');
  await expect.poll(() => heaps.footprintBytes, { timeout: 30_000 }).toBeGreaterThan(0);
});
