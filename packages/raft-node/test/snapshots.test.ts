/** Snapshots that are frozen, that fail, and that consist of rows. */
import { Readable } from 'node:stream';
import { decodeRows, encodeRows, frozen } from '@quorate/raft-node';
import { describe, expect, test } from 'vitest';
import { Registers } from './support/registers.ts';
import { fill, range, swap, valuesOf } from './support/steps.ts';
import { World } from './support/world.ts';

test.each([true, false])(
  'commands are applied during a slow snapshot if it is frozen: %s',
  async (isFrozen) => {
    const machine = new Registers();
    const world = await World.running(0, [1n], { machine });
    async function* slowly(rows) {
      await world.sleep(3_000);
      yield* rows;
    }
    machine.snapshot = () => {
      const content = encodeRows(slowly(Object.entries(machine.values)));
      return isFrozen ? frozen(content) : content;
    };
    await fill(world, 1n, [1]);
    const taken = world.node(1n).snapshot();
    await world.pass(100);
    const results = Promise.all([2, 3].map((value) => world.node(1n).propose(swap(value))));
    await world.pass(500);
    expect(machine.values[0]).toEqual(isFrozen ? [1, 2, 3] : [1]);
    await world.settle(Promise.all([taken, results]));
    await world.stop(1n);
    await world.start(1n, { machine: new Registers() });
    expect([valuesOf(world, 1n), world.machines.get(1n)!.restores]).toEqual([[1, 2, 3], 1]);
  },
);

const noRoom = () => Promise.reject(new Error('no room'));
async function* breakingOff() {
  yield Buffer.alloc(300_000);
  await noRoom();
}

test.each([
  ['the machine rejects', 'snapshot', noRoom, 'no room'],
  ['it gives text', 'snapshot', () => 'text', 'must be bytes'],
  ['it gives a list of text', 'snapshot', () => ['text'], 'must be bytes'],
  ['its stream breaks off', 'snapshot', breakingOff, 'no room'],
  ['its frozen stream breaks off', 'snapshot', () => frozen(breakingOff()), 'no room'],
  [
    'its stream has failed at once',
    'snapshot',
    () => new Readable().destroy(new Error('no room')),
    'no room',
  ],
  ['the disk is full', 'writeSnapshot', noRoom, 'no room'],
])('a snapshot is reported and tried again if %s', async (_, method, failing, message) => {
  const world = await World.running(0, [1n]);
  const node = world.node(1n);
  const owner = method === 'snapshot' ? world.machines.get(1n) : world.storages.get(1n);
  let attempts = 0;
  owner[method] = () => ++attempts && failing();
  const warnings = [];
  node.on('warning', (text) => warnings.push(text));
  await fill(world, 1n, [1]);
  await expect(world.settle(node.snapshot())).rejects.toMatchObject({ code: 'SNAPSHOT_FAILED' });
  await fill(world, 1n, range(2, 3));
  await world.pass(4_000);
  expect([attempts, warnings]).toEqual([3, [expect.stringContaining(message)]]);
  expect(node.status()).toMatchObject({ problems: warnings, snapshotAgeMs: null });
  delete owner[method];
  await world.until(() => node.status().snapshotAgeMs !== null);
  expect([node.status().problems, world.errors]).toEqual([[], []]);
  await world.stop(1n);
  await world.start(1n);
  expect(valuesOf(world, 1n)).toEqual(range(1, 4));
});

describe('rows', () => {
  const bytesOf = async (rows) => Buffer.concat(await Array.fromAsync(encodeRows(rows)));
  async function* cut(bytes: Buffer, size: number) {
    for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
  }

  test.each([1, 7, 70_000])('come back as they were, from chunks of %i bytes', async (size) => {
    const texts = ['\u2028', '\u2029', '\u0085', '\r\n', '\n', '\0', '\ud800', '\ufeff', '😀', '', '"\\'];
    const rows = [...texts, { texts }, null, 0, false, [], 'é'.repeat(size * 3), ...range(0, size)];
    expect(await Array.fromAsync(decodeRows(cut(await bytesOf(rows), size)))).toEqual(rows);
  });

  test('may be none, and may not be cut short', async () => {
    expect(await Array.fromAsync(decodeRows(cut(await bytesOf([]), 1)))).toEqual([]);
    await expect(Array.fromAsync(decodeRows(cut(Buffer.from('1\n23'), 9)))).rejects.toThrow('within a row');
  });

  test.each([undefined, Number.NaN, 1n, new Map(), new Date(0), Buffer.of(1), () => {}])(
    'with %o are refused, because it would not come back',
    async (value) => {
      await expect(bytesOf([{ field: [value] }])).rejects.toThrow(TypeError);
    },
  );
});
