/**
 * How soon the console shows its first keys, in a new browser profile, on a store of 10 keys and on one of a
 * million. It needs a build, and `chromium` on the PATH.
 *
 *     node --conditions=@quorate/source packages/console/bench/first-keys.ts
 */
import { connect, op } from '@quorate/client';
import { startQuorate } from '@quorate/testing';
import { launchBrowser } from '../test/browser.ts';

const FOLDER_KEYS = 20_000;
const TXN_KEYS = 125;
const RUNS = 5;

await using stack = new AsyncDisposableStack();
const server = stack.adopt(await startQuorate({ flags: ['--unsafe-no-fsync'] }), (each) => each.stop());
const client = stack.use(connect({ endpoints: server.endpoint, callTimeoutMs: 60_000 }));
const browser = stack.use(await launchBrowser());

let stored = 0;
for (const keys of [10, 1_000_000]) {
  while (stored < keys) {
    const puts = Array.from({ length: Math.min(TXN_KEYS, keys - stored) }, (_, at) =>
      op.put(`/tenant-${Math.floor((stored + at) / FOLDER_KEYS)}/item-${stored + at}`, 'value'),
    );
    await client.kv
      .txn()
      .do(...puts)
      .commit();
    stored += puts.length;
  }
  const runs: { timeMs: number; cpuMs: number }[] = [];
  for (let run = 0; run < RUNS; run++) {
    const page = await browser.newPage();
    const devTools = await page.context().newCDPSession(page);
    await devTools.send('Performance.enable', { timeDomain: 'threadTicks' });
    await page.goto(`http://${server.endpoint}/console/`, { waitUntil: 'commit' });
    // The page's own clock starts with the navigation.
    const timeMs = await page.evaluate<number>(`(async () => {
      while (!(document.querySelector('td a') && document.querySelector('.tree ul ul a')))
        await new Promise(requestAnimationFrame);
      return performance.now();
    })()`);
    const { metrics } = await devTools.send('Performance.getMetrics');
    const cpuSec = metrics.find(({ name }) => name === 'TaskDuration')!.value;
    runs.push({ timeMs, cpuMs: 1000 * cpuSec });
    await page.close();
  }
  const median = (field: 'timeMs' | 'cpuMs'): string =>
    runs
      .map((run) => run[field])
      .sort((a, b) => a - b)
      [RUNS >> 1]!.toFixed(0);
  console.log(
    `${keys} keys: first keys after ${median('timeMs')} ms, with ${median('cpuMs')} ms of the page's CPU`,
  );
}
