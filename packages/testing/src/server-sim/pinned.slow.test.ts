/**
 * Regression tests for runs that once failed. They are stored as plans, because a seed's plan changes with
 * `plan.ts`.
 */
import { expect, test } from 'vitest';
import type { Plan } from './plan.ts';
import { runPlan } from './simulation.ts';

/**
 * A follower falls behind the compacted log, then pauses while its slow store receives a snapshot. The leader
 * gave up and sent a second snapshot, which aborted the first. That failure was attributed to the second, so
 * a third was sent, and so on: none was ever installed. Found as `ci/948` at commit 6e635fa.
 */
const SNAPSHOTS_END_EACH_OTHER: Omit<Plan, 'faults'> = {
  seed: 'pinned/snapshots',
  members: 3,
  durationMs: 8_000,
  electionMs: 500,
  snapshotCount: 10,
  catchUpEntries: 0,
  walSegmentBytes: 16_384,
  tailBytes: 64,
  progressIntervalMs: 2_000,
  diskMs: 1,
  storeMs: 80,
  preVote: true,
  clockRates: [1],
  clients: 3,
  watchers: 1,
  keys: 30,
  thinkMs: 15,
  valueBytes: 3_000,
  quality: { delayMs: 15, jitterMs: 0, loss: 0, repeat: 0, ordered: false, chunkLoss: 0, chunkDamage: 0 },
  mix: {
    put: 6,
    get: 5,
    txn: 4,
    delete: 0,
    range: 2,
    serializable: 0,
    old: 0,
    grant: 0,
    keepalive: 0,
    revoke: 0,
    timeToLive: 0,
  },
};

test.each([4_030, 4_100, 4_150, 4_200, 4_250, 4_300])(
  'snapshots to a slow store do not end each other: the follower is held still at %i ms',
  { timeout: 60_000 },
  async (atMs) => {
    // Who leads, and who falls far enough behind, changes with every random draw that a member makes.
    let installed = 0;
    for (const machine of [0, 1, 2]) {
      const { violation, counts } = await runPlan({
        ...SNAPSHOTS_END_EACH_OTHER,
        faults: [
          { atMs: 1_000, fault: { kind: 'partition', side: [machine], oneWay: false, forMs: 3_000 } },
          { atMs, fault: { kind: 'pause', machine, forMs: 1_500 } },
        ],
      });
      expect(violation).toBeNull();
      installed += counts['snapshots installed'] ?? 0;
    }
    expect(installed).toBeGreaterThan(1);
  },
);

test('healing waits for a member that has failed, but is still closing its slow store', async () => {
  const { violation, counts } = await runPlan({
    ...SNAPSHOTS_END_EACH_OTHER,
    members: 1,
    durationMs: 1_000,
    faults: [{ atMs: 950, fault: { kind: 'disk-error', machine: 0, operation: 'write', downMs: 200 } }],
  });
  expect(violation).toBeNull();
  expect(counts['ended by a disk error']).toBe(1);
});
