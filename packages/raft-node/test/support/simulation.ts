/** One seeded run of clients against simulated nodes that are stopped, paused, cut off and replaced. */
import { expect } from 'vitest';
import { History } from './history.ts';
import { peer, World } from './world.ts';

export async function simulate(seed: string) {
  const world = await World.running(seed, [1n, 2n, 3n], { snapshotAfterBytes: 600, requestTimeoutMs: 4_000 });
  const { random } = world;
  const history = new History();
  world.noise = random.pick([0, 0.02, 0.1]);
  const anyId = () => (random.chance(0.4) && world.leader) || random.pick([...world.nodes.keys()]);
  const pending = new Set<Promise<void>>();
  const busy = async (ms: number) => {
    for (let left = ms; left > 0; left -= 40) {
      const id = random.pick([...world.nodes.keys()]);
      const [node, machine] = [world.node(id), world.machines.get(id)!];
      const call = history.call(
        {
          swap: (command) => node.propose(command),
          get: (key) =>
            key % 2 ? node.read(() => machine.get(key)) : node.read().then(() => machine.get(key)),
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
      const [leaving, joining] = [anyId(), nextId++];
      await world.start(joining);
      await insist((id) => world.node(id).addMember(peer(joining)));
      if (random.chance(0.5)) await faults.partition();
      await world.until(() => world.node(joining).status().members.some(isVoter(joining)));
      await insist((id) => world.node(id).removeMember(leaving));
      await world.until(() => world.node(leaving).status().role === 'stopped');
      await world.stop(leaving);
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
  history.check([...world.nodes.keys()].map((id) => world.machines.get(id)!.values));
}

const isVoter = (id: bigint) => (member) => member.id === id && member.role === 'voter';
