import { closeSync, openSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  admitsPeer,
  DescriptorReserve,
  type Descriptors,
  probeDescriptors,
  whenDialAllowed,
} from './descriptor-reserve.ts';

const PLENTY = { lowestFree: 30, limit: 1024 };
const FEW = { lowestFree: 1000, limit: 1024 };

function reserveWith(descriptors: Descriptors | null) {
  const world = { descriptors, logged: [] as string[], tick: (): void => {}, isStopped: false };
  const reserve = new DescriptorReserve(
    {
      setTimer(_, callback) {
        world.tick = callback;
        return { cancel: () => (world.isStopped = true) };
      },
      log: { log: (level) => world.logged.push(level) },
    },
    () => world.descriptors,
  );
  return { reserve, world };
}

test.each([
  { limit: 1024, lowestFree: 895, client: true, peer: true },
  { limit: 1024, lowestFree: 896, client: false, peer: true },
  { limit: 1024, lowestFree: 960, client: false, peer: false },
  { limit: 128, lowestFree: 95, client: true, peer: true },
  { limit: 128, lowestFree: 96, client: false, peer: true },
  { limit: Number.POSITIVE_INFINITY, lowestFree: 1e6, client: true, peer: true },
])('case-69 at $lowestFree of $limit: client $client, peer $peer', ({ client, peer, ...descriptors }) => {
  expect(reserveWith(descriptors).reserve.admitsClient()).toBe(client);
  expect(admitsPeer(descriptors)).toBe(peer);
});

test('case-69 a shortage is logged once, however often room comes and goes between two checks', () => {
  const { reserve, world } = reserveWith(PLENTY);
  for (const descriptors of [PLENTY, FEW, PLENTY, FEW]) {
    world.descriptors = descriptors;
    expect(reserve.admitsClient()).toBe(descriptors === PLENTY);
  }
  world.tick();
  expect(world.logged).toEqual(['warn']);
  world.descriptors = PLENTY;
  world.tick();
  world.tick();
  expect(world.logged).toEqual(['warn', 'info']);
  reserve.stop();
  expect(world.isStopped).toBe(true);
});

test('case-69 having no descriptor at all is logged although no connection is seen', () => {
  const { world } = reserveWith(null);
  world.tick();
  expect(world.logged).toEqual(['warn']);
});

test.runIf(process.platform === 'linux')('the probe finds the next descriptor and a finite limit', () => {
  const { lowestFree, limit } = probeDescriptors(0)!;
  const fd = openSync('/', 'r');
  // It remembers the limit for a moment, but never the descriptor.
  const next = probeDescriptors(0)!;
  closeSync(fd);
  expect(next.lowestFree).toBeGreaterThan(fd);
  expect(next.limit).toBe(limit);
  expect(lowestFree).toBe(fd);
  expect(Number.isInteger(limit) && limit > fd).toBe(true);
});

test('case-69 dials that begin together take only the room that there is, until more appears', async () => {
  const aborter = new AbortController();
  let room = 2;
  let refusals = 0;
  const admits = (): boolean => {
    if (room === 0) refusals++;
    return room > 0;
  };
  const dialled: number[] = [];
  const dials = [0, 1, 2, 3].map(async (index) => {
    await whenDialAllowed(aborter.signal, admits, () => false);
    if (!aborter.signal.aborted) dialled.push(index);
    // As in `net.connect`.
    process.nextTick(() => room--);
  });
  await expect.poll(() => refusals).toBeGreaterThan(1);
  expect(dialled).toEqual([0, 1]);
  room = 1;
  await dials[2];
  aborter.abort();
  await dials[3];
  expect(dialled).toEqual([0, 1, 2]);
});

test('while descriptors are plentiful, many dials share a turn, but not all', async () => {
  const { signal } = new AbortController();
  let dialled = 0;
  const dials = Array.from({ length: 100 }, () =>
    whenDialAllowed(
      signal,
      () => true,
      () => true,
    ).then(() => dialled++),
  );
  for (let turns = 0; turns < 3; turns++) await new Promise(setImmediate);
  expect(dialled).toBeGreaterThan(16);
  expect(dialled).toBeLessThan(100);
  await Promise.all(dials);
});
