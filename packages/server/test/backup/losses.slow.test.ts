/** The storage loses files under a running member. */
import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { eventually, type Rig, stateOf } from './rig.ts';
import { addSegments, DAY_MS, problems, withSegments } from './scenarios.ts';

async function expectNewStart(rig: Rig): Promise<void> {
  await eventually(() => expect(rig.logged).toContainEqual(expect.stringContaining('has lost files')));
  expect(rig.metrics().last_loss_timestamp_seconds).toBe(rig.timeMs / 1000);
  await eventually(async () => expect((await rig.restore()).state).toEqual(stateOf(rig.member.store)));
}

test.each([0, 2])('the folder vanishes after %i writes', async (writes) => {
  const rig = await withSegments(writes, {}, { snapshotIntervalMs: DAY_MS });
  await eventually(() => expect(rig.logged).toContain('backed up a snapshot'));
  rmSync(rig.source.location, { recursive: true });
  await expectNewStart(rig);
  await addSegments(rig, 1);
  expect(await problems(rig)).toEqual([]);
  expect(rig.metrics().failures_total).toBe(1);
});

test.each(['log-', 'part-'])('one file %s of the newest chain vanishes', async (kind) => {
  const rig = await withSegments(3);
  const { segments, snapshots } = await rig.stream();
  await rig.storage.remove(kind === 'log-' ? segments.at(-2)!.path : snapshots[0]!.partPaths[0]!);
  await expectNewStart(rig);
});

test('the only snapshot of an idle cluster rots', async () => {
  const rig = await withSegments(0);
  await rig.maintained();
  rig.flipBit((await rig.stream()).snapshots[0]!.partPaths[0]!);
  rig.skippedMs += DAY_MS;
  await expectNewStart(rig);
});
