import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { YoungBuffers } from '../src/memory/young-buffers.ts';

const MIB = 1024 * 1024;

/** A thread that has 100 MiB of lasting buffers, and a limit of 16 MiB for new ones. */
function thread() {
  let garbageMib = 0;
  const seen = { checks: 0, scavenges: 0, peakMib: 0 };
  const buffers = new YoungBuffers({
    bufferBytes: () => (100 + garbageMib) * MIB,
    scavenge() {
      seen.scavenges++;
      seen.peakMib = Math.max(seen.peakMib, garbageMib);
      garbageMib = 0;
    },
  });
  let waitMs = 0;
  return (seconds: number, mibPerSec: number) => {
    Object.assign(seen, { checks: 0, scavenges: 0, peakMib: 0 });
    for (let ms = 0; ms < 1000 * seconds; ms++) {
      garbageMib += mibPerSec / 1000;
      if (--waitMs > 0) continue;
      waitMs = buffers.check(16 * MIB);
      seen.checks++;
    }
    return { ...seen };
  };
}

test.each([10, 100, 1000])('at %i MiB a second, garbage stays below twice the limit', (mibPerSec) => {
  const run = thread();
  run(3, mibPerSec);
  const { peakMib, scavenges } = run(20, mibPerSec);
  expect(peakMib).toBeGreaterThanOrEqual(16);
  expect(peakMib).toBeLessThan(32);
  expect(scavenges).toBeLessThanOrEqual((20 * mibPerSec) / 16 + 1);
});

test('after a load, it checks once a second and does not scavenge', () => {
  const run = thread();
  run(3, 1000);
  run(10, 0);
  expect(run(10, 0)).toMatchObject({ checks: 10, scavenges: 0 });
});

test('V8 frees dead buffers when asked, without a full collection and without a global `gc`', () => {
  const script = `import { limitYoungBuffers } from '${new URL('../src/memory/own-heap.ts', import.meta.url)}';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { runInNewContext } from 'node:vm';
    limitYoungBuffers(() => 8 << 20);
    console.log('begin');
    for (let mib = 0; mib < 20; mib++) new Uint8Array(1 << 20);
    const before = process.memoryUsage().arrayBuffers;
    await sleep(1100);
    console.log('freed', (before - process.memoryUsage().arrayBuffers) >= (20 << 20), runInNewContext('typeof gc'));`;
  const flags = ['--trace-gc', '--single-threaded-gc', '--min-semi-space-size=16', '--input-type=module'];
  const printed = execFileSync(process.execPath, [...flags, '--eval', script], { encoding: 'utf8' });
  expect(printed).toContain('freed true undefined');
  expect(printed).toMatch(/Scavenge.*testing/);
  expect(printed.slice(printed.indexOf('begin'))).not.toContain('Mark-Compact');
});
