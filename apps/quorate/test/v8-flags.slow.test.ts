/** The flags belong to a whole process, so each case has its own. */
import { expect, test } from 'vitest';
import { node, run } from './support/run.ts';

async function printed(flags: string[], program: string): Promise<string> {
  const input = `import * as flags from '${new URL('../src/unsafe/v8-flags.ts', import.meta.url)}';${program}`;
  const { code, stdout, stderr } = await run(node, [...flags, '--input-type=module'], { input });
  // V8 reports an unknown flag on standard error.
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  return stdout;
}

test('a compaction is a full collection that shrinks the heap', async () => {
  const program = `import { constants } from 'node:perf_hooks';
    const alive = setInterval(() => {}, 1000);
    new PerformanceObserver((list) => {
      if (list.getEntries().some(({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR))
        clearInterval(alive);
    }).observe({ type: 'gc' });
    flags.compactHeap();`;
  expect(await printed(['--trace-gc', '--no-memory-reducer'], program)).toContain('Mark-Compact (reduce)');
});

test('the less a heap may grow, the more often it is collected', async () => {
  const collections = async (percent: number) => {
    const program = `flags.setHeapGrowth(${percent});
      const chunk = () => new Array(100_000).fill(0);
      const live = Array.from({ length: 40 }, chunk);
      gc();
      console.log('begin');
      for (let round = 0; round < 400; round++) live[round % 40] = chunk();`;
    const flags = ['--trace-gc', '--expose-gc', '--predictable', '--max-semi-space-size=1'];
    return (await printed(flags, program)).split('begin')[1].split('Mark-Compact').length - 1;
  };
  expect(await collections(30)).toBeGreaterThan(2 * (await collections(1000)));
});

test('a function is optimised after fewer calls', async () => {
  const isOptimised = async (first: string) => {
    const program = `${first};
      function often(point) { return point.x * point.y + point.x; }
      for (let x = 0; x < 300; x++) often({ x, y: 2 });`;
    return /compiling .*often/.test(await printed(['--trace-opt', '--predictable'], program));
  };
  expect([await isOptimised(''), await isOptimised('flags.optimizeSooner()')]).toEqual([false, true]);
});

test("a worker's own size of the young generation wins over that of the command line", async () => {
  const program = `import { Worker } from 'node:worker_threads';
    const limit = () => new Promise((resolve) => {
      const code = 'require("worker_threads").parentPort.postMessage(require("v8").getHeapStatistics().heap_size_limit)';
      const resourceLimits = { maxYoungGenerationSizeMb: 3, maxOldGenerationSizeMb: 64 };
      new Worker(code, { eval: true, execArgv: [], resourceLimits }).once('message', resolve);
    });
    const before = await limit();
    flags.letWorkersSizeTheirHeaps();
    console.log((await limit()) < before);`;
  expect(await printed(['--max-semi-space-size=8'], program)).toContain('true');
});
