/** The flags belong to a whole process, so each case has its own. */
import { expect, test } from 'vitest';
import { node, run } from './support/run.ts';

const source = (name: string) => JSON.stringify(new URL(`../src/memory/${name}`, import.meta.url).href);

const PRELUDE = `
  import { cachedDataVersionTag, setFlagsFromString } from 'node:v8';
  import { useServingFlags, withStartFlags } from ${source('serving-flags.ts')};
  import { YoungGrowth } from ${source('young-growth.ts')};
  const youngGrowth = new YoungGrowth(setFlagsFromString);
`;

async function printed(program: string): Promise<unknown> {
  // Collections that shrink the heap keep no hidden class. They come from the memory reducer, or from a new
  // buffer while helper threads are still busy with the last collection.
  const flags = ['--allow-natives-syntax', '--no-memory-reducer', '--single-threaded', '--input-type=module'];
  const { code, stdout, stderr } = await run(node, flags, { input: PRELUDE + program });
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  return JSON.parse(stdout);
}

/**
 * Prints whether a function is still optimised after ten full collections without an instance of its class.
 */
const TEN_COLLECTIONS = `
  import { constants } from 'node:perf_hooks';
  import { setTimeout as sleep } from 'node:timers/promises';
  class Request { bytes = 1; }
  const decode = () => new Request();
  function optimise() {
    %PrepareFunctionForOptimization(decode);
    for (let call = 0; call < 100; call++) decode();
    %OptimizeFunctionOnNextCall(decode);
    decode();
  }
  optimise();
  let collections = 0;
  new PerformanceObserver((list) => {
    for (const { detail } of list.getEntries())
      if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) collections++;
  }).observe({ type: 'gc' });
  while (collections < 10) {
    const before = collections;
    // Unlike gc(), this starts an ordinary collection, unless one is under way.
    Buffer.allocUnsafeSlow(65 << 20).buffer.transfer(0);
    while (collections === before) await sleep(1);
  }
  console.log(%ActiveTierIsTurbofan(decode));
`;

test('optimised code outlives full collections that find no request under way', async () => {
  expect(await printed(TEN_COLLECTIONS)).toBe(false);
  expect(await printed(`useServingFlags(youngGrowth); ${TEN_COLLECTIONS}`)).toBe(true);
});

test('a code cache that is taken with the flags of the start fits the next start', async () => {
  const { start, serving, saving, afterwards } = (await printed(`
    const tags = { start: cachedDataVersionTag() };
    useServingFlags(youngGrowth);
    tags.serving = cachedDataVersionTag();
    withStartFlags(youngGrowth, () => (tags.saving = cachedDataVersionTag()));
    console.log(JSON.stringify({ ...tags, afterwards: cachedDataVersionTag() }));
  `)) as Record<string, number>;
  expect(serving).not.toBe(start);
  expect([saving, afterwards]).toEqual([start, serving]);
});
