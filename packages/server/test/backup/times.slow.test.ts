/** A restore to a time goes by when each entry was written, and not by when the member came to apply it. */
import { expect, test } from 'vitest';
import { Rig } from './rig.ts';
import { addSegments, DAY_MS, time, withSegments } from './scenarios.ts';

/** @returns the time of each revision that it makes */
async function write(rig: Rig, count: number): Promise<Map<number, number>> {
  const times = new Map<number, number>();
  for (let number = 0; number < count; number++) {
    await rig.put(`key${number}`);
    times.set(rig.member.store.revision, rig.timeMs);
    if (number % 2 === 1) await rig.caughtUp();
  }
  await rig.caughtUp();
  return times;
}

test.each([DAY_MS, -600_000])('a member whose backup sees entries %i ms later', async (lateMs) => {
  const rig = new Rig();
  rig.lateMs = lateMs;
  await rig.start();
  await rig.caughtUp();
  for (const [revision, timeMs] of await write(rig, 5))
    expect(await rig.restore(time(timeMs))).toMatchObject({ revision, timeMs });
  expect(rig.warnings).toEqual([]);
});

test('writes that were uploaded only after a restart', async () => {
  const rig = await withSegments(2);
  rig.storage.refuses = /log-/;
  await rig.put('in the upload that fails');
  await rig.member.abort(new Error('a crash'));
  const targetMs = rig.timeMs + 10;
  rig.timeMs += 20;
  await rig.start();
  rig.storage.refuses = null;
  await addSegments(rig, 2);
  expect((await rig.restore(time(targetMs))).revision).toBe(4);
  expect(rig.warnings).toEqual([]);
});

test('a first snapshot covers the time since its last revision, and none before', async () => {
  const rig = await withSegments(0);
  const writtenMs = (await write(rig, 2)).get(3)!;
  await rig.nextSnapshot();
  await rig.stop();
  const { snapshots, segments } = await rig.stream();
  for (const { path } of [snapshots[0]!, ...segments]) await rig.storage.remove(path);
  await expect(rig.restore(time(writtenMs - 1))).rejects.toThrow('does not cover');
  expect((await rig.restore(time(writtenMs))).revision).toBe(3);
  expect(rig.warnings).toEqual([expect.stringContaining('leases and users are those of')]);
});

test('a snapshot with an early date does not bring later writes', async () => {
  const rig = await withSegments(0);
  const times = await write(rig, 2);
  rig.timeMs -= 60_000;
  await rig.nextSnapshot();
  expect((await rig.restore(time(times.get(2)!))).revision).toBe(2);
});

test('a restore to a time that the clock showed twice says so', async () => {
  const rig = await withSegments(1);
  for (const jumpMs of [3_600_000, -3_599_000]) {
    rig.timeMs += jumpMs;
    await rig.put('jump');
    await rig.caughtUp();
  }
  await rig.restore(time(rig.timeMs));
  expect(rig.warnings).toEqual([expect.stringContaining('out of order')]);
});
