import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { youngBuffersFlag } from '../src/memory/young-buffers.ts';

// It fails when the project moves to a Node without the flag, which then needs another way.
test('V8 scavenges short-lived buffers at the given size, and needs no full collection', () => {
  const flag = youngBuffersFlag(16 << 20, process.versions.v8);
  const script = `v8.setFlagsFromString('${flag}'); for (let mib = 0; mib < 328; mib++) new Uint8Array(1 << 20);`;
  const trace = execFileSync(
    process.execPath,
    ['--trace-gc', '--single-threaded-gc', '--min-semi-space-size=8', '--eval', script],
    { encoding: 'utf8' },
  );
  expect(trace).not.toContain('Mark-Compact');
  expect(trace.match(/Scavenge/g)?.length).toBeCloseTo(20, -1);
});

test('a V8 that would log an error gets no flag', () => {
  expect(youngBuffersFlag(16 << 20, '14.6.202.34-node.59')).toBeNull();
});
