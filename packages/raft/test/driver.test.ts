/**
 * `RaftDriver` over an in-process network: proposals, reads, membership, snapshots, failure of the disk.
 */
import {
  DriverError,
  EMPTY_CONF,
  MemoryDriverStorage,
  type Message,
  MessageType,
  makeMessage,
  type NodeId,
  RaftDriver,
  type SaveStep,
  type StateMachine,
} from '@quorate/raft';
import { describe, expect, it } from 'vitest';

class Counter implements StateMachine<number> {
  value = 0;
  applies = 0;
  apply(data: Uint8Array): number {
    this.applies += 1;
    this.value += data[0]!;
    return this.value;
  }
  snapshot(): Uint8Array {
    return new TextEncoder().encode(String(this.value));
  }
  restore(data: Uint8Array): void {
    this.value = Number(new TextDecoder().decode(data));
  }
}

class Cluster {
  readonly drivers = new Map<NodeId, RaftDriver<number>>();
  readonly machines = new Map<NodeId, Counter>();
  down = new Set<NodeId>();

  add(
    id: NodeId,
    voters: readonly NodeId[],
    storage = new MemoryDriverStorage({ ...EMPTY_CONF, voters }),
    keepEntries = 0,
  ): void {
    const machine = new Counter();
    const deliver = (message: Message): boolean => {
      if (this.down.has(message.to) || this.down.has(message.from)) return false;
      void Promise.resolve().then(() => this.drivers.get(message.to)?.receive(message));
      return true;
    };
    const driver = new RaftDriver({
      // The leader would otherwise serve a late node from the entries that it keeps in memory.
      node: { id, random: (bound) => Number(id) % bound, maxTailBytes: 1 },
      storage,
      machine,
      transport: {
        send: (message) => void deliver(message),
        sendSnapshot: (message) => (deliver(message) ? Promise.resolve() : Promise.reject(new Error('down'))),
      },
      snapshotEvery: 5,
      keepEntries,
    });
    this.drivers.set(id, driver);
    this.machines.set(id, machine);
  }

  /** Lets everything that is under way finish: each await lets queued microtasks run. */
  async settle(): Promise<void> {
    for (let turn = 0; turn < 300; turn += 1) await Promise.resolve();
  }

  async ticks(count: number): Promise<void> {
    for (; count > 0; count -= 1) {
      for (const [id, driver] of this.drivers) if (!this.down.has(id)) driver.tick();
      await this.settle();
    }
  }
}

const add = (amount: number) => new Uint8Array([amount]);

async function trio(): Promise<Cluster> {
  const cluster = new Cluster();
  for (const id of [1n, 2n, 3n]) cluster.add(id, [1n, 2n, 3n]);
  await cluster.ticks(14);
  expect(cluster.drivers.get(1n)!.status().role).toBe('leader');
  return cluster;
}

describe('driver', () => {
  it('answers a proposal with what the state machine returned, on the leader and through a follower', async () => {
    const cluster = await trio();
    expect(await cluster.drivers.get(1n)!.propose(add(5))).toBe(5);
    expect(await cluster.drivers.get(2n)!.propose(add(7))).toBe(12);
    await cluster.settle();
    expect([...cluster.machines.values()].map((machine) => machine.value)).toEqual([12, 12, 12]);
  });

  it('serves linearizable reads on a follower', async () => {
    const cluster = await trio();
    await cluster.drivers.get(1n)!.propose(add(5));
    await cluster.drivers.get(3n)!.read();
    expect(cluster.machines.get(3n)!.value).toBe(5);
  });

  it('goes on after the leader is gone, and brings a late node up to date by snapshot', async () => {
    const cluster = await trio();
    cluster.down.add(3n);
    for (let count = 0; count < 12; count += 1) await cluster.drivers.get(1n)!.propose(add(1));
    cluster.down.delete(3n);
    await cluster.ticks(3);
    expect(cluster.machines.get(3n)!.value).toBe(12);
    expect(cluster.machines.get(3n)!.applies).toBeLessThan(5);
    cluster.down.add(1n);
    await cluster.ticks(40);
    const leader = [2n, 3n].find((id) => cluster.drivers.get(id)!.status().role === 'leader')!;
    expect(await cluster.drivers.get(leader)!.propose(add(1))).toBe(13);
  });

  it('changes members: a new node joins and a voter leaves', async () => {
    const cluster = await trio();
    await cluster.drivers.get(1n)!.propose(add(9));
    cluster.add(4n, []);
    const conf = await cluster.drivers.get(1n)!.changeMembers({
      transition: 'auto',
      steps: [
        { kind: 'add-voter', id: 4n },
        { kind: 'remove-node', id: 3n },
      ],
    });
    expect(conf.votersOutgoing).toEqual([1n, 2n, 3n]);
    await cluster.ticks(3);
    expect(cluster.drivers.get(4n)!.status().conf.voters).toEqual([1n, 2n, 4n]);
    expect(cluster.machines.get(4n)!.value).toBe(9);
  });

  it('rejects with a code: no leader, a change that does not fit, no outcome in time, stopped', async () => {
    const lone = new Cluster();
    lone.add(1n, [1n, 2n]);
    const driver = lone.drivers.get(1n)!;
    await expect(driver.propose(add(1))).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    await expect(driver.read()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
    const cluster = await trio();
    const leader = cluster.drivers.get(1n)!;
    await expect(leader.changeMembers({ transition: 'auto', steps: [] })).rejects.toMatchObject({
      code: 'INVALID',
    });
    cluster.down.add(2n).add(3n);
    const lost = expect(leader.propose(add(1))).rejects.toMatchObject({ code: 'TIMEOUT' });
    await cluster.ticks(60);
    await lost;
    leader.stop();
    await expect(leader.propose(add(1))).rejects.toMatchObject({ code: 'STOPPED' });
  });

  it('starts again from its newest snapshot and applies what came after it once', async () => {
    const storage = new MemoryDriverStorage({ ...EMPTY_CONF, voters: [1n] });
    const before = new Cluster();
    // Entries before the snapshot are kept for slow followers: the log begins before the snapshot ends.
    before.add(1n, [], storage, 2);
    before.drivers.get(1n)!.campaign();
    await before.settle();
    for (let count = 0; count < 7; count += 1) await before.drivers.get(1n)!.propose(add(1));
    before.drivers.get(1n)!.stop();
    expect(storage.snapshot().meta.index).toBeGreaterThan(storage.firstIndex());

    const after = new Cluster();
    after.add(1n, [], storage, 2);
    const driver = after.drivers.get(1n)!;
    expect(driver.status().applied).toBe(storage.snapshot().meta.index);
    driver.campaign();
    await after.settle();
    expect(await driver.propose(add(1))).toBe(8);
  });

  it('saves together what arrives during a write', async () => {
    const saved: number[] = [];
    let disk = Promise.resolve();
    class SlowDisk extends MemoryDriverStorage {
      override async save(step: SaveStep): Promise<void> {
        await disk;
        if (step.entries.length > 0) saved.push(step.entries.length);
        super.save(step);
      }
    }
    const cluster = new Cluster();
    cluster.add(1n, [], new SlowDisk({ ...EMPTY_CONF, voters: [1n] }));
    const driver = cluster.drivers.get(1n)!;
    driver.campaign();
    await cluster.settle();
    let finishWrite = (): void => {};
    disk = new Promise((resolve) => {
      finishWrite = resolve;
    });
    const results = [];
    for (let count = 0; count < 4; count += 1) {
      results.push(driver.propose(add(1)));
      await cluster.settle();
    }
    finishWrite();
    expect(await Promise.all(results)).toEqual([1, 2, 3, 4]);
    // The first entry is the new leader's own.
    expect(saved).toEqual([1, 1, 3]);
  });

  it('applies a change of members only once its commit is synced', async () => {
    let syncedCommit = 0;
    class LazyDisk extends MemoryDriverStorage {
      override save(step: SaveStep): void {
        super.save(step);
        if (step.mustSync) syncedCommit = this.initialState().hardState.commit;
      }
    }
    const cluster = new Cluster();
    cluster.add(1n, [], new LazyDisk({ ...EMPTY_CONF, voters: [1n] }));
    const driver = cluster.drivers.get(1n)!;
    driver.campaign();
    await cluster.settle();
    await driver.changeMembers({ transition: 'auto', steps: [{ kind: 'add-learner', id: 2n }] });
    expect(syncedCommit).toBe(driver.status().lastIndex);
  });

  it('takes a failed write as final', async () => {
    class BrokenDisk extends MemoryDriverStorage {
      broken = false;
      override save(step: SaveStep): void {
        if (this.broken) throw new Error('EIO');
        super.save(step);
      }
    }
    const cluster = new Cluster();
    const disk = new BrokenDisk({ ...EMPTY_CONF, voters: [1n] });
    cluster.add(1n, [], disk);
    const driver = cluster.drivers.get(1n)!;
    driver.campaign();
    await cluster.settle();
    disk.broken = true;
    await expect(driver.propose(add(1))).rejects.toBeInstanceOf(DriverError);
    expect(driver.stopped).toMatchObject({ code: 'STOPPED', cause: { message: 'EIO' } });
  });

  it.each(['tick', 'campaign'] as const)('ends with a core that fails, and %s does not throw', (event) => {
    let broken = false;
    const driver = new RaftDriver({
      node: {
        id: 1n,
        random: (bound) => {
          if (broken) throw new Error('no randomness');
          return bound - 1;
        },
      },
      storage: new MemoryDriverStorage({ ...EMPTY_CONF, voters: [1n, 2n, 3n] }),
      machine: new Counter(),
      transport: { send: () => {}, sendSnapshot: () => Promise.resolve() },
    });
    broken = true;
    for (let calls = 0; calls < 30; calls += 1) driver[event]();
    expect(driver.stopped).toMatchObject({ code: 'STOPPED', cause: { message: 'no randomness' } });
  });
});

describe('driver with an asynchronous machine', () => {
  const pause = async (turns: number) => {
    for (; turns > 0; turns -= 1) await Promise.resolve();
  };

  /** A larger value takes longer to apply, and the list is empty during a restore. */
  class SlowList implements StateMachine<number> {
    values: number[] = [];
    async apply(data: Uint8Array): Promise<number> {
      await pause(data[0]!);
      return this.values.push(data[0]!);
    }
    async snapshot(): Promise<Uint8Array> {
      await pause(20);
      return Uint8Array.from(this.values);
    }
    async restore(data: Uint8Array): Promise<void> {
      this.values = [];
      await pause(100);
      this.values = [...data];
    }
  }

  const alone = () => new MemoryDriverStorage({ ...EMPTY_CONF, voters: [1n] });

  async function start(storage: MemoryDriverStorage, machine: StateMachine<number>) {
    const driver = new RaftDriver({
      node: { id: 1n, random: () => 0 },
      storage,
      machine,
      transport: { send() {}, async sendSnapshot() {} },
      snapshotEvery: 3,
      keepEntries: 0,
    });
    driver.campaign();
    await pause(30);
    return driver;
  }

  it('applies in order, and a read waits for the entries before it', async () => {
    const machine = new SlowList();
    const driver = await start(alone(), machine);
    const results = Promise.all([90, 50, 1].map((value) => driver.propose(add(value))));
    await pause(30);
    await driver.read();
    expect(machine.values).toEqual([90, 50, 1]);
    expect(await results).toEqual([1, 2, 3]);
  });

  it('snapshots the state at the index that it names, and restores it before anything else', async () => {
    const storage = alone();
    const first = await start(storage, new SlowList());
    await Promise.all([9, 5, 7].map((value) => first.propose(add(value))));
    await first.propose(add(1));
    first.stop();
    expect(storage.snapshot()).toMatchObject({ meta: { index: 4 }, data: Uint8Array.of(9, 5, 7) });
    const machine = new SlowList();
    await (await start(storage, machine)).read();
    expect(machine.values).toEqual([9, 5, 7, 1]);
  });

  it("keeps a leader's snapshot that arrives while its own is being taken", async () => {
    const conf = { ...EMPTY_CONF, voters: [1n, 2n] };
    const storage = new MemoryDriverStorage(conf);
    const own = Promise.withResolvers<Uint8Array>();
    const machine = Object.assign(new SlowList(), { snapshot: () => own.promise });
    const driver = await start(storage, machine);
    const header = { from: 2n, to: 1n, term: 1 };
    const entries = [1, 2, 3].map((index) => ({ index, term: 1, type: 0, data: add(0) }) as const);
    driver.receive(makeMessage({ ...header, type: MessageType.append, entries, commit: 3 }));
    await pause(50);
    const snapshot = { meta: { index: 9, term: 1, conf }, data: Uint8Array.of(4, 2) };
    driver.receive(makeMessage({ ...header, type: MessageType.snapshot, snapshot }));
    await pause(50);
    own.resolve(new Uint8Array());
    await pause(200);
    expect([storage.snapshot(), machine.values, driver.status().applied]).toEqual([snapshot, [4, 2], 9]);
  });

  it.each(['apply', 'snapshot', 'keepSnapshot'])('stops if %s rejects', async (method) => {
    const cause = new Error('no room');
    const failing = { [method]: () => Promise.reject(cause) };
    const [storage, machine] = [alone(), new SlowList()];
    Object.assign(method === 'keepSnapshot' ? storage : machine, failing);
    const driver = await start(storage, machine);
    await Promise.allSettled([1, 2, 3].map((value) => driver.propose(add(value))));
    await pause(100);
    expect(driver.stopped).toMatchObject({ code: 'STOPPED', cause });
  });
});
