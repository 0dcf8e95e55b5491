import { EntryType } from '@quorate/raft';
import { SimEnv } from '@quorate/testing';
import { expect, test } from 'vitest';
import { CommitDelay } from './commit-delay.ts';

function setUp() {
  const env = new SimEnv(1);
  const delay = new CommitDelay(env, () => {});
  /** Returns whether the next batch is held. */
  const begin = ({ entries = 10, bytes = 10, queued = 0, syncMs = 6 } = {}): boolean => {
    const entry = { index: 1, term: 1, type: EntryType.normal, data: new Uint8Array(bytes) };
    delay.begin(Array(entries).fill(entry), queued, syncMs);
    return delay.isHolding;
  };
  /** Returns how many of the batches were held, if their clients return after `returnMs`. */
  const run = (batches: number, returnMs: number): number => {
    let held = 0;
    for (let batch = 0; batch < batches; batch++) {
      if (begin()) held++;
      env.advance(returnMs);
      delay.arrived(10);
    }
    return held;
  };
  return { env, delay, begin, run };
}

test('holds until nearly all clients have returned', () => {
  const { delay, begin } = setUp();
  begin();
  delay.arrived(8);
  expect(delay.isHolding).toBe(true);
  delay.arrived(1);
  expect(delay.isHolding).toBe(false);
});

test.each([
  ['on a fast disk', { syncMs: 0.5 }],
  ['for a lone client', { entries: 1 }],
  ['after a large batch', { bytes: 50_000 }],
  ['after a batch without entries', { entries: 0, queued: 5 }],
])('holds nothing %s', (_, batch) => {
  expect(setUp().begin(batch)).toBe(false);
});

test.each([4.5, 100])(
  'rarely waits for clients that take %d ms, and resumes when they are quick',
  (lateMs) => {
    const { run } = setUp();
    expect(run(1000, lateMs)).toBe(5);
    expect(run(1000, 1)).toBeGreaterThanOrEqual(800);
  },
);

test('holds only briefly, however slow the disk is', () => {
  const { env, delay, begin } = setUp();
  expect(begin({ syncMs: 3_000 })).toBe(true);
  env.advance(25);
  expect(delay.isHolding).toBe(false);
});

test('goes on after a few misses, but not after many', () => {
  const { run } = setUp();
  expect([run(100, 1), run(3, 100), run(100, 1), run(100, 100)]).toEqual([100, 3, 100, 6]);
});
