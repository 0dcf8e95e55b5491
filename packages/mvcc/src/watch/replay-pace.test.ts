import { expect, test } from 'vitest';
import { ReplayPace } from './replay-pace.ts';

test.each([
  ['both replays are quick', [40, 40], 80, false],
  ['one is slow beside a quick one', [5, 1_000], 1_005, true],
  ['a short-lived one is slow', [null], 5, true],
  ['a short-lived one only searches the index', [null], 0, false],
])('beside ten writes, %s', (_name, advances, scanned, isOutpaced) => {
  const pace = new ReplayPace();
  const before = advances.map(() => ({ cursor: 0 }));
  pace.update(0, 5_000, before);
  const after = advances.map((cursor, i) =>
    cursor === null ? { cursor: 0 } : Object.assign(before[i]!, { cursor }),
  );
  pace.addScanned(scanned);
  pace.update(50, 5_010, after);
  expect(pace.isOutpaced).toBe(isOutpaced);
});
