import { Origin } from '@quorate/proto';
import { expect, test } from 'vitest';
import { addSegments, withSegments } from './scenarios.ts';

test('a restore has the time of every revision, from the snapshot and from the log', async () => {
  const rig = await withSegments(0);
  await addSegments(rig, 1);
  await rig.nextSnapshot();
  await addSegments(rig, 2);
  const stampsOf = (store) =>
    Array.from({ length: store.revision - 1 }, (_, n) =>
      Origin.decode(store.annotationFrom(n + 2).annotation),
    );
  const stamps = stampsOf(rig.member.store);
  expect(stamps.filter(({ timeMs }) => timeMs > 0n).length).toBeGreaterThanOrEqual(3);
  let restored: unknown;
  await rig.restore(undefined, {}, (store) => {
    restored = stampsOf(store);
  });
  expect(restored).toEqual(stamps);
});
