import { expect, test } from 'vitest';
import { HotParts } from './hot-parts.ts';
import { Kind } from './protocol.ts';

const MiB = 1024 * 1024;

function start() {
  /** The sizes of what the other thread holds. */
  const kept = new Map<number, number>();
  const timers: (() => void)[] = [];
  const parts = new HotParts(
    {
      write(kind, _id, value = 0, payload) {
        if (kind === Kind.KEEP) kept.set(value, payload!.length);
        else expect(kept.delete(value)).toBe(true);
      },
    },
    { setTimer: (_, callback) => ({ cancel() {}, place: timers.push(callback) }) },
  );
  const use = (part: Uint8Array, times: number) => Array.from({ length: times }, () => parts.use(part));
  return { kept, timers, use, endPeriod: () => timers.shift()!() };
}

test('a part is kept from its second use on, and an equal one is not taken for it', () => {
  const { use, kept } = start();
  expect(use(new Uint8Array(5_000), 3)).toEqual([null, 0, 0]);
  expect(use(new Uint8Array(5_000), 2)).toEqual([null, 1]);
  expect(kept.size).toBe(2);
});

test('uses that are far apart do not add up', () => {
  const { use, kept, endPeriod } = start();
  const part = new Uint8Array(5_000);
  for (let period = 0; period < 5; period++) {
    use(part, 1);
    endPeriod();
  }
  expect(kept.size).toBe(0);
});

test('it stays while it is used, and then neither it nor a timer is left', () => {
  const { use, kept, timers, endPeriod } = start();
  const part = new Uint8Array(5_000);
  use(part, 4);
  for (let period = 0; period < 5; period++) {
    endPeriod();
    expect(use(part, 1)).toEqual([0]);
  }
  endPeriod();
  endPeriod();
  expect([kept.size, timers.length]).toEqual([0, 0]);
});

test('32 MiB are kept at most, and their room comes back even if their owner has freed them', () => {
  const { use, kept, endPeriod } = start();
  for (let round = 0; round < 2; round++) {
    const parts = Array.from({ length: 40 }, () => new Uint8Array(MiB));
    for (const part of parts) use(part, 4);
    expect(kept.size).toBe(32);
    for (const { buffer } of parts) buffer.transfer(0);
    endPeriod();
    endPeriod();
  }
});
