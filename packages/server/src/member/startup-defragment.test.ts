import { expect, test, vi } from 'vitest';
import type { Member } from './member.ts';
import { defragmentAtStartup } from './startup-defragment.ts';

test.each([
  { wouldFillDisk: false, times: 1, level: 'info' },
  { wouldFillDisk: true, times: 0, level: 'warn' },
])('case-18 the copy is made only if it fits on the disk: %j', async ({ wouldFillDisk, times, level }) => {
  const defragment = vi.fn<Member['store']['defragment']>((done) => done(null));
  const log = vi.fn<Member['log']>();
  const member = { store: { sizes: () => ({ totalBytes: 300, inUseBytes: 100 }), defragment }, log };
  await defragmentAtStartup(member as unknown as Member, 200, () => wouldFillDisk);
  expect(defragment).toHaveBeenCalledTimes(times);
  expect(log.mock.lastCall?.[0]).toBe(level);
});
