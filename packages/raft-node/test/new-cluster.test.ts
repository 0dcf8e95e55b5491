/** Recovery from a lost majority, on simulated time. `real.slow.test.ts` has the exported files. */
import { expect, test } from 'vitest';
import { OperatedRegisters } from './support/operated.ts';
import { fill, range, swap, valuesOf } from './support/steps.ts';
import { peer, World } from './support/world.ts';

async function stopAll(world: World) {
  for (const id of [...world.nodes.keys()]) await world.stop(id);
}

test.each([100, 1e6])(
  'a survivor founds a cluster with all that it has: snapshots after %i',
  async (bytes) => {
    const newMachine = () => new OperatedRegisters(3);
    const world = await World.running(0, [1n, 2n, 3n], { newMachine, snapshotAfterBytes: bytes });
    const { leader, followers } = world;
    for (const value of range(1, 9)) await fill(world, BigInt(1 + (value % 3)), [value]);
    for (const id of followers) await world.stop(id);
    world.node(leader).propose(swap(10)).catch(String);
    await world.pass(100);
    await world.stop(leader);
    await world.recover(leader);
    expect(world.cluster.peers).toEqual([peer(leader)]);
    await world.start(leader);
    expect(world.node(leader).status()).toMatchObject({ appliedIndex: 10, version: 3 });
    // The ids and addresses of the lost nodes are free again.
    world.storages.delete(followers[0]);
    await world.start(followers[0]);
    await world.settle(world.node(leader).addMember(peer(followers[0])));
    await fill(world, followers[0], [11]);
    expect([valuesOf(world, followers[0]), world.errors]).toEqual([range(1, 11), []]);
  },
);

test('a machine on disk gets none of its commands twice', async () => {
  const world = await World.running();
  await fill(world, 1n, range(1, 5));
  await stopAll(world);
  await world.recover(1n);
  await world.start(1n, { machine: Object.assign(world.machines.get(1n), { appliedIndex: () => 5 }) });
  await fill(world, 1n, [6]);
  expect(valuesOf(world, 1n)).toEqual(range(1, 6));
});

test('a founder that has lost its folder does not begin again with an empty state', async () => {
  const world = await World.running();
  await fill(world, 1n, [1]);
  await stopAll(world);
  await world.recover(1n);
  world.storages.delete(1n);
  await expect(world.start(1n)).rejects.toThrow('its folder is not one that');
});

test('the old nodes are stopped before they can elect a leader', async () => {
  const world = await World.running();
  const old = { ...world.cluster, clusterName: '' };
  await stopAll(world);
  await world.recover(1n);
  await world.start(1n);
  const returned = [await world.start(2n, old), await world.start(3n, old)];
  const outcomes = Promise.all(returned.map((node) => node.propose(swap(1)).catch(({ code }) => code)));
  expect(await world.settle(outcomes)).toEqual(['REMOVED', 'REMOVED']);
  expect(world.node(1n).status().problems).toEqual(Array(2).fill(expect.stringContaining('told to stop')));
});

test.each([1, 2])('it is refused while %i of the two others run, who are not disturbed', async (running) => {
  const world = await World.running();
  const { leader, followers } = world;
  await fill(world, followers[0], [1]);
  for (const id of followers.slice(0, 3 - running)) await world.stop(id);
  const { term } = world.node(leader).status();
  await expect(world.recover(followers[0])).rejects.toThrow('the cluster has a quorum with node');
  expect(world.node(leader).status().term).toBe(term);
  await world.start(followers[0]);
  await fill(world, followers[0], [2]);
});

test('it is refused to the staler of two survivors', async () => {
  const world = await World.running(0, [1n, 2n, 3n, 4n, 5n]);
  await world.stop(1n);
  await fill(world, 2n, [1]);
  await stopAll(world);
  await world.start(2n);
  await expect(world.recover(1n)).rejects.toThrow('node 2 may have writes that node 1 lacks');
  await world.stop(2n);
  await world.start(1n);
  await world.recover(2n);
  await world.start(2n);
  expect(valuesOf(world, 2n)).toEqual([1]);
});

test('it is refused to a node that runs, or has nothing', async () => {
  const world = await World.running();
  await expect(world.recover(1n)).rejects.toThrow('in use');
  await stopAll(world);
  world.storages.delete(1n);
  await expect(world.recover(1n)).rejects.toThrow("never got its cluster's log");
});
