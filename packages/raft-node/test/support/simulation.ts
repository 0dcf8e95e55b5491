/** One seeded run of clients against simulated nodes that are stopped, cut off, upgraded, lost and more. */
import { expect } from 'vitest';
import { History } from './history.ts';
import { OperatedRegisters } from './operated.ts';
import { peer, World } from './world.ts';

export async function simulate(seed: string) {
  let version = 1;
  const world = await World.running(seed, [1n, 2n, 3n], {
    newMachine: () => new OperatedRegisters(version),
    ...{ snapshotAfterBytes: 600, maxBacklogBytes: 400, requestTimeoutMs: 4_000 },
  });
  const { random } = world;
  const history = new History();
  world.noise = random.pick([0, 0.02, 0.1]);
  const anyId = () => (random.chance(0.4) && world.leader) || random.pick([...world.nodes.keys()]);
  const pending = new Set<Promise<void>>();
  const anyOptions = () => {
    if (random.chance(0.8)) return undefined;
    if (random.chance(0.5)) return { timeoutMs: 1 + random.int(6_000) };
    const controller = new AbortController();
    void world.sleep(random.int(300)).then(() => controller.abort());
    return { signal: controller.signal };
  };
  const busy = async (ms: number) => {
    for (let left = ms; left > 0; left -= 40) {
      const id = random.pick([...world.nodes.keys()]);
      const [node, machine] = [world.node(id), world.machines.get(id)!];
      const call = history.call(
        {
          swap: (command) => node.propose(command, anyOptions()),
          get: (key) =>
            key % 2
              ? node.read(() => machine.get(key), anyOptions())
              : node.read().then(() => machine.get(key)),
        },
        random,
      );
      pending.add(call);
      await world.pass(40);
    }
  };
  /** Repeats a change of members until it has been made, while the clients go on. */
  const insist = async (change: (id: bigint) => Promise<void>) => {
    let isMade = false;
    for (let attempt = 0; !isMade; attempt++) {
      expect(attempt, 'attempts to change the members').toBeLessThan(30);
      const made = change(anyId()).then(
        () => true,
        () => false,
      );
      await busy(400);
      isMade = await world.settle(made);
    }
  };
  let nextId = 4n;
  let markers = 0;
  const addVoter = async (meanwhile = async () => {}) => {
    const joining = nextId++;
    await world.start(joining);
    await insist((id) => world.node(id).addMember(peer(joining)));
    await meanwhile();
    await world.until(() => world.node(joining).status().members.some(isVoter(joining)));
  };
  const faults = {
    async restart() {
      const ids = random.chance(0.2) ? [...world.nodes.keys()] : [anyId()];
      for (const id of ids) await world.stop(id);
      if (world.nodes.size > 0) await busy(random.int(3_000));
      for (const id of ids) await world.start(id);
    },
    async pause() {
      world.paused.add(anyId());
      await busy(random.int(3_000));
      world.paused.clear();
    },
    async partition() {
      world.isolate(anyId());
      await busy(random.int(5_000));
      world.network.heal();
    },
    async transfer() {
      world.node(anyId()).transferLeadership(anyId()).catch(String);
    },
    async replace() {
      const leaving = anyId();
      await addVoter(random.chance(0.5) ? faults.partition : undefined);
      await insist((id) => world.node(id).removeMember(leaving));
      await world.until(() => world.node(leaving).status().role === 'stopped');
      await world.stop(leaving);
    },
    async upgrade() {
      version += 1;
      for (const id of random.shuffle([...world.nodes.keys()])) {
        expect(world.node(id).status().version).toBeLessThan(version);
        await world.stop(id);
        await world.start(id);
        await busy(random.int(600));
      }
      await world.until(() => world.node(anyId()).status().version === version);
    },
    async slowMachine() {
      const machine = world.machines.get(anyId())!;
      machine.delay = () => world.sleep(300);
      await busy(random.int(4_000));
      machine.delay = null;
    },
    async failSnapshots() {
      const machine = world.machines.get(anyId())!;
      machine.failsSnapshots = true;
      await busy(random.int(2_000));
      machine.failsSnapshots = false;
    },
    async loseMajority() {
      const [survivor, ...lost] = random.shuffle([...world.nodes.keys()]);
      await world.stop(lost[0]);
      // From this write on, nothing is committed without the survivor.
      await insist(() => world.node(survivor).propose({ key: -1, value: -++markers }));
      await busy(random.int(300));
      await world.stop(lost[1]);
      await busy(random.int(1_000));
      await world.stop(survivor);
      const old = { clusterName: '', ...world.cluster };
      await world.recover(survivor);
      await world.start(survivor);
      for (const id of lost) await world.start(id, old);
      await world.until(() => lost.every((id) => world.node(id).status().role === 'stopped'));
      for (const id of lost) await world.stop(id);
      while (world.nodes.size < 3) await addVoter();
    },
  };
  for (const fault of random.shuffle([...Object.values(faults), ...Object.values(faults)])) {
    await fault();
    await busy(random.int(1_500));
  }
  world.noise = 0;
  await world.settle(Promise.all(pending));
  await world.pass(5_000);
  for (const node of world.nodes.values()) await world.settle(node.read());
  expect(world.errors).toEqual([]);
  expect(history.answered).toBeGreaterThan(history.calls.length / 5);
  const digests = [...world.nodes.keys()].map((id) => world.machines.get(id)!.digest());
  expect(new Set(digests).size).toBe(1);
  history.check([...world.nodes.keys()].map((id) => world.machines.get(id)!.values));
}

const isVoter = (id: bigint) => (member) => member.id === id && member.role === 'voter';
