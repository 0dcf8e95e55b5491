import { Worker } from 'node:worker_threads';
import { expect, test } from 'vitest';
import { YoungGrowth } from '../src/memory/young-growth.ts';

test.each([
  [6, '1'],
  [24, '121'],
])('beside a worker with a young generation of %i MB, the factors are %s', async (size, expected) => {
  let factors = '';
  const growth = new YoungGrowth((flag) => {
    factors += flag.at(-1);
  });
  growth.set(false);
  const worker = new Worker('', { eval: true, resourceLimits: { maxYoungGenerationSizeMb: size } });
  growth.noteWorker(worker);
  await worker.terminate();
  expect(factors).toBe(expected);
});
