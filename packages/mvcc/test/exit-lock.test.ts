import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { expect, test } from 'vitest';
import { createExitLock, removeExitLock, terminateWhenIdle } from '../src/backend/exit-lock.ts';
import type { ThreadData } from './exit-lock/thread.ts';

test('a process that ends waits until its threads are out of their transactions, and lets them into no other', () => {
  const program = fileURLToPath(new URL('./exit-lock/process.ts', import.meta.url));
  const ended = spawnSync(process.execPath, ['--conditions=@quorate/source', program], { encoding: 'utf8' });
  expect({ status: ended.status, signal: ended.signal, said: ended.stdout.trim() }).toEqual({
    status: 3,
    signal: null,
    said: '2',
  });
});

function startThread(file: string, transactionMs: number) {
  const place = new Int32Array(new SharedArrayBuffer(4));
  const exitLock = createExitLock();
  const worker = new Worker(new URL(`./exit-lock/${file}`, import.meta.url), {
    workerData: { exitLock, place, transactionMs } satisfies ThreadData,
    execArgv: ['--conditions=@quorate/source'],
  });
  worker.on('exit', () => removeExitLock(exitLock));
  return { worker, exitLock, place };
}

test('a thread is ended between its transactions, even if one takes longer than an exit would wait', async () => {
  const { worker, exitLock, place } = startThread('thread.ts', 2_300);
  await Atomics.waitAsync(place, 0, 0, 10_000).value;
  await terminateWhenIdle(worker, exitLock);
  expect(Atomics.load(place, 0)).toBe(2);
});

test('a thread is not ended while it loads its modules, and failing to load them frees the lock', async () => {
  const { worker, exitLock } = startThread('missing.ts', 0);
  const errors: unknown[] = [];
  worker.on('error', (error) => errors.push(error));
  await terminateWhenIdle(worker, exitLock);
  expect(errors).toHaveLength(1);
});
