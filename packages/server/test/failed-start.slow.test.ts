/** Each call that a start makes to the disk fails in turn. That may end the start, but must do no harm. */
import { DiskError } from '@quorate/wal';
import { expect, test, vi } from 'vitest';
import type { Member } from '../src/member/member.ts';
import { put, SimWorld } from './support/sim-member.ts';

const DISK_CALLS = ['makeDirectory', 'list', 'exists', 'rename', 'remove', 'syncDirectory', 'lock', 'open'];
const FILE_CALLS = ['read', 'write', 'size', 'truncate', 'preallocate', 'sync'];
/** Enough for several segments of the log. */
const EARLIER_PUTS = 12;
const VALUE = 'v'.repeat(3_000);
const CONFIG = { walSegmentBytes: 8 * 1024 };

/** Makes the nth call from now on fail. @returns a function that ends this, and names the failed call */
function failCall(disk: object, nth: number): () => string | null {
  let failed: string | null = null;
  let left = nth;
  function watch(target: object, names: readonly string[]): void {
    const calls = target as Record<string, (...args: unknown[]) => unknown>;
    for (const name of names) {
      const call = calls[name]!.bind(target);
      vi.spyOn(calls, name).mockImplementation((...args) => {
        if (--left === 0) {
          const path = String('path' in target ? target.path : args[0]);
          failed = `${name} ${path}`;
          throw new DiskError({ code: 'EIO', operation: name, path });
        }
        const result = call(...args);
        if (name === 'open') watch(result as object, FILE_CALLS);
        return result;
      });
    }
  }
  watch(disk, DISK_CALLS);
  return () => {
    vi.restoreAllMocks();
    return failed;
  };
}

const keysOf = ({ store }: Member): number =>
  store.rangeSync({ key: Buffer.from('k'), end: Buffer.from('l'), revision: 0, limit: 0 }).count;

test.each(['first start', 'start after a stop', 'start after a power loss'])(
  'case-10 case-16 whichever call fails in a %s, the next start has every acknowledged write',
  async (kind) => {
    const failedCalls = new Set<string>();
    for (let nth = 1; nth < 1_000; nth++) {
      const world = new SimWorld(nth);
      let acknowledged = 0;
      if (kind !== 'first start') {
        const earlier = await world.start(CONFIG);
        while (acknowledged < EARLIER_PUTS) await world.propose(earlier, put(`k${acknowledged++}`, VALUE));
        if (kind === 'start after a stop') await world.until(earlier.stop());
        world.powerLoss();
      }

      const mend = failCall(world.disk, nth);
      const outcome = await world.start(CONFIG).catch((error: Error) => error);
      const failed = mend();
      if (failed === null) break;
      failedCalls.add(failed.split(' ')[0]!);
      if (outcome instanceof Error) expect(outcome.message, failed).toContain('EIO');
      else if (await world.propose(outcome, put('k-last', VALUE)).catch(() => false)) acknowledged++;

      world.powerLoss();
      const member = await world.start(CONFIG);
      await world.propose(member, put('other', VALUE));
      expect(keysOf(member), failed).toBe(acknowledged);
    }
    expect([...failedCalls]).toEqual(expect.arrayContaining(['exists', 'list', 'lock', 'open', 'sync']));
  },
);
