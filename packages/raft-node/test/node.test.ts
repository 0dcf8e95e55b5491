/** What a node promises, one case at a time, on simulated time. */
import { ApplyError, MemoryNodeStorage } from '@quorate/raft-node';
import { describe, expect, test } from 'vitest';
import { Registers } from './support/registers.ts';
import { fill, range, swap, valuesOf } from './support/steps.ts';
import { peer, World } from './support/world.ts';

const roles = (members) => members.map(({ id, role }) => `${id} ${role}`).join(', ');

describe('proposals', () => {
  test('are applied in the order of the calls, through a follower, with their results', async () => {
    const world = await World.running();
    const node = world.node(world.followers[0]!);
    const results = Promise.all(range(1, 50).map((value) => node.propose(swap(value))));
    expect(await world.settle(results)).toEqual(range(0, 50));
    expect(node.status().appliedIndex).toBe(50);
  });

  test.each([0, 10, 20, 30, 40, 50, 60, 70, 80])(
    'are applied once if the leader dies after %i ms',
    async (ms) => {
      const world = await World.running(ms);
      const { leader, followers } = world;
      const result = world.node(followers[0]!).propose(swap(1));
      await world.pass(ms);
      await world.stop(leader);
      expect(await world.settle(result)).toBe(0);
      await fill(world, followers[0]!, [2]);
      expect(valuesOf(world, followers[0]!)).toEqual([1, 2]);
    },
  );

  test('are applied once and in order if the way to the leader, or back, loses them', async () => {
    const world = await World.running();
    const id = world.followers[0]!;
    const results = [];
    for (const drops of [(from) => from === id, (_, to) => to === peer(id).address, () => false]) {
      world.drops = drops;
      results.push(world.node(id).propose(swap(results.length + 1)));
      await world.pass(800);
    }
    expect(await world.settle(Promise.all(results))).toEqual([0, 1, 2]);
    expect(valuesOf(world, id)).toEqual([1, 2, 3]);
  });

  test('say whether they may have taken effect when they time out, and do not block later ones', async () => {
    const world = await World.running(0, [1n, 2n, 3n], { requestTimeoutMs: 5_000 });
    const node = world.node(world.leader);
    world.isolate(world.leader);
    await expect(world.settle(node.propose(swap(1)))).rejects.toMatchObject({ code: 'TIMEOUT' });
    await expect(world.settle(node.propose(swap(2)))).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      message: expect.stringMatching(/no leader is known; the node at "node-\d" is unreachable/),
    });
    await expect(world.settle(node.read())).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    world.network.heal();
    expect(await world.settle(node.propose(swap(3)))).toBe(0);
  });

  test('report a lost result if their effect arrives in a snapshot', async () => {
    const world = await World.running(0, [1n, 2n, 3n], { snapshotAfterBytes: 100 });
    const { leader, followers } = world;
    world.drops = (_, to) => to === peer(followers[0]!).address;
    const outcome = world
      .node(followers[0]!)
      .propose(swap(99))
      .catch(({ code }) => code);
    await fill(world, leader, range(1, 12));
    world.drops = () => false;
    expect(await world.settle(outcome)).toBe('RESULT_LOST');
    expect(valuesOf(world, followers[0]!)!.filter((value) => value === 99)).toHaveLength(1);
  });

  test('are copied at once, and refused if they are no bytes, too large or too many', async () => {
    const machine = {
      apply: (data) => data.toString('utf8', 0, 2),
      snapshot: () => Buffer.of(),
      restore() {},
    };
    const world = await World.running(0, [1n], { machine, codec: undefined });
    const node = world.node(1n);
    const bytes = Uint8Array.of(97, 98);
    const result = node.propose(bytes);
    bytes.fill(0);
    expect(await world.settle(Promise.all([result, node.propose(new Uint8Array())]))).toEqual(['ab', '']);
    await expect(node.propose('ab')).rejects.toThrow('must be a Uint8Array');
    await expect(node.propose(Buffer.alloc(2 ** 24 + 1))).rejects.toMatchObject({ code: 'INVALID' });
    const large = Buffer.alloc(2 ** 24);
    const outcomes = range(0, 9).map(() => node.propose(large).catch(({ code }) => code));
    await world.stop(1n);
    expect(await Promise.all(outcomes)).toEqual([...Array(8).fill('STOPPED'), 'OVERLOADED']);
    await expect(node.read()).rejects.toMatchObject({ code: 'STOPPED' });
  });
});

describe('the machine', () => {
  test('is never called, or queried, while another call is under way', async () => {
    const calls = [];
    const slow = (name) => async () => {
      calls.push(name);
      for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate);
      calls.push(`/${name}`);
      return Buffer.of();
    };
    const machine = { apply: slow('apply'), snapshot: slow('snapshot'), restore: slow('restore') };
    const world = await World.running(0, [1n], { machine, snapshotAfterBytes: 100 });
    for (const value of range(1, 10)) {
      const requests = [world.node(1n).propose(swap(value)), world.node(1n).propose(swap(value))];
      await world.pass(10 * value);
      await world.settle(Promise.all([...requests, world.node(1n).read(slow('query'))]));
    }
    await world.stop(1n);
    await world.start(1n);
    expect(new Set(calls).size).toBe(8);
    expect(calls.join(' ')).toMatch(/^(?:(\w+) \/\1 ?)+$/);
  });

  test('gets bytes back if it gave bytes, and has its state when the start resolves', async () => {
    let total = 0;
    const machine = {
      apply: ({ value }) => (total += value),
      snapshot: () => Uint8Array.of(total),
      restore: (bytes) => (total = bytes.readUInt8()),
    };
    const world = await World.running(0, [1n], { machine });
    await fill(world, 1n, [1, 2]);
    await world.settle(world.node(1n).snapshot());
    await fill(world, 1n, [4]);
    await world.stop(1n);
    total = 100;
    await world.start(1n);
    expect(total).toBe(7);
  });

  test.each([
    [2, 1],
    [5, 0],
    [7, 0],
    [8, 0],
  ])('that has stored %i of 8 commands gets none twice, and %i snapshots of 5', async (stored, restores) => {
    const world = await World.running(0, [1n]);
    await fill(world, 1n, range(1, 5));
    await world.settle(world.node(1n).snapshot());
    await fill(world, 1n, range(6, 3));
    await world.stop(1n);
    const kept = { index: stored, values: { 0: range(1, stored) }, appliedIndex: async () => stored };
    const machine = Object.assign(new Registers(), kept);
    // A snapshot is due after each entry, but must wait until the replay has reached the machine.
    await world.start(1n, { machine, snapshotAfterBytes: 1 });
    await world.settle(world.node(1n).read());
    expect([machine.values[0], machine.restores]).toEqual([range(1, 8), restores]);
    await world.stop(1n);
    await world.start(1n);
    expect(valuesOf(world, 1n)).toEqual(range(1, 8));
  });

  test('is refused if it has stored more than the log ever had', async () => {
    const machine = Object.assign(new Registers(), { appliedIndex: () => 3 });
    await expect(new World(0, [1n]).start(1n, { machine })).rejects.toThrow('they do not belong together');
  });

  test('stops the node if it throws, with the index and the command, until it is mended', async () => {
    const cause = new Error('boom');
    const failing = () => {
      const machine = new Registers();
      const apply = machine.apply.bind(machine);
      machine.apply = (command, position) =>
        command.value === 7 ? Promise.reject(cause) : apply(command, position);
      return machine;
    };
    const world = await World.running(0, [1n], { machine: failing() });
    const expected = { code: 'STOPPED', index: 2, command: swap(7), cause };
    await fill(world, 1n, [1]);
    await expect(fill(world, 1n, [7])).rejects.toMatchObject(expected);
    await world.until(() => world.errors.length === 1);
    expect([world.errors[0], world.node(1n).status().role]).toMatchObject([expected, 'stopped']);
    const restart = world.start(1n, { machine: failing() });
    await expect(restart).rejects.toMatchObject(expected);
    await expect(restart).rejects.toThrow(ApplyError);
    await expect(restart).rejects.toThrow('applying command 2 has failed: boom; start the node with');
    const mended = new Registers();
    await world.start(1n, { machine: mended });
    expect(mended.values[0]).toEqual([1, 7]);
  });

  test('fails the start if it does not wait for its stream', async () => {
    const world = await World.running(0, [1n]);
    await fill(world, 1n, [1]);
    await world.settle(world.node(1n).snapshot());
    await world.stop(1n);
    const machine = Object.assign(new Registers(), { restore: (stream) => void stream.resume() });
    await expect(world.start(1n, { machine })).rejects.toThrow('before it had read its stream');
  });
});

describe('members', () => {
  test('a new node is a learner until it has caught up, and may be led by one that it does not know', async () => {
    const world = await World.running(0, [1n, 2n, 3n], { snapshotAfterBytes: 100 });
    const seen = [];
    world.node(1n).on('membership', (members) => seen.push(roles(members.slice(3))));
    await fill(world, 1n, range(1, 12));
    for (const id of [4n, 5n]) {
      await world.settle(world.node(1n).addMember(peer(id)));
      await world.pass(3_000);
      expect(seen.at(-1)).toContain(`${id} learner`);
      await world.start(id);
      await world.until(() => seen.at(-1).includes(`${id} voter`));
      await world.settle(world.node(id).transferLeadership(id));
      expect([world.leader, valuesOf(world, id)]).toEqual([id, range(1, 12)]);
      expect(world.machines.get(id)!.restores).toBe(1);
    }
    expect(seen).toEqual(['4 learner', '4 voter', '4 voter, 5 learner', '4 voter, 5 voter']);
  });

  test.each(['leader', 'follower'])(
    'a %s that removes itself stops, now and after a restart',
    async (role) => {
      const world = await World.running(0, [1n, 2n]);
      const [id, other] =
        role === 'leader' ? [world.leader, world.followers[0]] : [world.followers[0], world.leader];
      const stopped = () => world.settle(new Promise((resolve) => world.node(id).on('stop', resolve)));
      await world.settle(world.node(id).removeMember(id));
      expect(await stopped()).toMatchObject({ code: 'REMOVED' });
      await world.start(id);
      expect(await stopped()).toMatchObject({ code: 'REMOVED' });
      await fill(world, other, [1]);
      expect(roles(world.node(other).status().members)).toBe(`${other} voter`);
    },
  );

  test('a change that does not fit is refused, and a repeated one is harmless', async () => {
    const world = await World.running(0, [1n]);
    const node = world.node(1n);
    const refusal = (request) => world.settle(request.catch(({ code, message }) => `${code}: ${message}`));
    expect(await refusal(node.removeMember(1n))).toBe('INVALID: node 1 is the last voter');
    expect(await refusal(node.removeMember(9n))).toBe('INVALID: node 9 is not a member');
    expect(await refusal(node.addMember({ id: 2n, address: 'node-1' }))).toContain('1 is already a member');
    await world.settle(Promise.all([node.addMember(peer(2n)), node.addMember(peer(2n))]));
    expect(await refusal(node.transferLeadership(2n))).toBe('INVALID: node 2 is not a voter');
    await world.settle(Promise.all([node.removeMember(2n), node.removeMember(2n)]));
    expect(await refusal(node.addMember(peer(2n)))).toContain('an id is never used again');
  });

  test('the leader event follows an election', async () => {
    const world = await World.running();
    const seen = [];
    world.node(world.followers[0]!).on('leader', (leader) => seen.push(leader));
    await world.stop(world.leader);
    await world.pass(5_000);
    expect(seen.at(-1)).toBe(world.leader);
  });

  test('a node of another cluster is refused', async () => {
    const world = await World.running();
    await fill(world, 1n, [1]);
    await world.settle(world.node(1n).addMember(peer(4n)));
    const stranger = await world.start(4n, { clusterName: 'other' });
    const warnings = [];
    stranger.on('warning', (text) => warnings.push(text));
    await expect(world.settle(stranger.read())).rejects.toThrow(/has not been added.*another cluster/);
    expect([warnings, valuesOf(world, 4n)]).toEqual([
      Array(3).fill(expect.stringContaining('another cluster')),
      undefined,
    ]);
  });

  test('two nodes that have lost their folders do not form an empty cluster', async () => {
    const world = await World.running();
    await fill(world, 1n, [1]);
    for (const id of [1n, 2n, 3n]) await world.stop(id);
    for (const id of [2n, 3n]) await world.start(id, { storage: new MemoryNodeStorage() });
    await expect(world.settle(world.node(2n).read())).rejects.toThrow('only when all of its `peers` run');
    await world.start(1n);
    await expect(world.settle(world.node(2n).read())).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  });

  test('a node that has lost its folder does not elect one that lacks an acknowledged write', async () => {
    const world = await World.running();
    const { leader, followers } = world;
    await world.stop(followers[0]!);
    await fill(world, leader, [1]);
    await world.stop(leader);
    await world.stop(followers[1]!);
    await world.start(followers[1]!, { storage: new MemoryNodeStorage() });
    const behind = await world.start(followers[0]!);
    await expect(world.settle(behind.read())).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  });
});
