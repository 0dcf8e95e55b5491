/** Nodes in one process, on simulated time, with a network and disks that a seed makes unreliable. */
import {
  MemoryNetwork,
  MemoryNodeStorage,
  type RaftNode,
  recoverCluster,
  startRaftNode,
} from '@quorate/raft-node';
import { Random } from '@quorate/testing';
import { onTestFinished } from 'vitest';
import { codec, Registers, type Swap } from './registers.ts';

const STEP_MS = 10;

export const peer = (id: bigint) => ({ id, address: `node-${id}` });

export class World {
  readonly random: Random;
  readonly network = new MemoryNetwork();
  readonly nodes = new Map<bigint, RaftNode<Swap, number>>();
  readonly machines = new Map<bigint, Registers>();
  readonly storages = new Map<bigint, MemoryNodeStorage>();
  readonly paused = new Set<bigint>();
  readonly errors: Error[] = [];
  /** The chance that a packet is lost, that it is repeated, and that it is late. */
  noise = 0;
  /** Returns true for the packets that are to be lost. */
  drops = (_from: bigint, _address: string) => false;
  nowMs = 0;
  /** The options that identify the cluster. */
  cluster;
  readonly #newMachine;
  readonly #options;
  #events: { atMs: number; owner: bigint; run: () => void }[] = [];

  constructor(
    seed: string | number = 0,
    founders = [1n, 2n, 3n],
    { newMachine = () => new Registers(), ...options } = {},
  ) {
    this.random = new Random(seed);
    this.cluster = { peers: founders.map(peer) };
    this.#newMachine = newMachine;
    this.#options = options;
    onTestFinished(async () => {
      this.paused.clear();
      await this.settle(Promise.all([...this.nodes.values()].map((node) => node.stop())));
    });
  }

  static async running(...words: ConstructorParameters<typeof World>): Promise<World> {
    const world = new World(...words);
    for (const { id } of world.cluster.peers) await world.start(id);
    await world.settle(Promise.all([...world.nodes.values()].map((node) => node.read())));
    return world;
  }

  node(id: bigint) {
    return this.nodes.get(id)!;
  }

  get leader(): bigint {
    const statuses = [...this.nodes.values()].map((node) => node.status());
    return statuses.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term)[0]?.id ?? 0n;
  }

  get followers(): bigint[] {
    return [...this.nodes.keys()].filter((id) => id !== this.leader);
  }

  async start(id: bigint, options = {}) {
    const all = { machine: this.#newMachine(id), codec, ...this.#optionsOf(id), ...options };
    const { machine } = all;
    const node = await this.settle(startRaftNode(all));
    node.on('error', (error) => this.errors.push(error));
    this.nodes.set(id, node);
    this.machines.set(id, machine);
    return node;
  }

  async stop(id: bigint) {
    this.paused.delete(id);
    await this.settle(this.node(id).stop());
    this.nodes.delete(id);
  }

  /** Makes the stopped node `id` the founder of a new cluster, which later starts belong to. */
  async recover(id: bigint) {
    const storage = this.#slowStorage(id);
    this.cluster = await this.settle(recoverCluster(this.#optionsOf(id), { storage }));
    this.storages.set(id, storage);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#after(ms, 0n, resolve));
  }

  isolate(...ids: bigint[]) {
    this.network.partition(ids.map((id) => peer(id).address));
  }

  async pass(ms: number) {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      this.nowMs += STEP_MS;
      const isDue = ({ atMs, owner }) => atMs <= this.nowMs && !this.paused.has(owner);
      const due = this.#events.filter(isDue);
      this.#events = this.#events.filter((event) => !isDue(event));
      for (const { run } of due) run();
      await new Promise(setImmediate);
    }
  }

  async until(condition: () => boolean) {
    for (const endMs = this.nowMs + 120_000; !condition(); await this.pass(STEP_MS)) {
      if (this.nowMs > endMs) throw new Error(`it never came to ${condition}; failures: ${this.errors}`);
    }
  }

  /** Lets time pass until the promise settles. */
  async settle<Value>(promise: Promise<Value>): Promise<Value> {
    let isSettled = false;
    void Promise.allSettled([promise]).then(() => (isSettled = true));
    await this.until(() => isSettled);
    return promise;
  }

  #optionsOf(id: bigint) {
    const storage = this.storages.getOrInsertComputed(id, () => this.#slowStorage(id));
    return {
      id,
      ...this.cluster,
      storage,
      transport: this.#transport(id),
      env: this.#env(id),
      ...this.#options,
    };
  }

  #after(delayMs: number, owner: bigint, run: () => void) {
    this.#events.push({ atMs: this.nowMs + delayMs, owner, run });
  }

  #env(id: bigint) {
    return {
      monotonicMs: () => this.nowMs,
      random: (bound: number) => this.random.int(bound),
      defer: (callback: () => void) => this.#after(0, id, callback),
      repeat: (intervalMs: number, callback: () => void) => {
        let isOn = true;
        const run = () => {
          if (!isOn) return;
          this.#after(intervalMs, id, run);
          callback();
        };
        this.#after(intervalMs, id, run);
        return () => (isOn = false);
      },
    };
  }

  #transport(id: bigint) {
    const inner = this.network.transport(peer(id).address);
    return {
      ...inner,
      listen: (receiver) =>
        inner.listen({
          onPacket: (packet) => this.#after(0, id, () => receiver.onPacket(packet)),
          onStream: (head, content) => receiver.onStream(head, content),
          onUnreachable: (address, error) => receiver.onUnreachable(address, error),
        }),
      send: (address: string, parts: readonly Uint8Array[]) => {
        if (this.drops(id, address) || this.random.chance(this.noise)) return;
        const sendLate = () => this.#after(this.random.int(3_000), 0n, () => inner.send(address, parts));
        if (this.random.chance(this.noise)) sendLate();
        if (this.random.chance(this.noise)) sendLate();
        else inner.send(address, parts);
      },
    };
  }

  /** Reports each save some steps late, in order. */
  #slowStorage(id: bigint) {
    const storage = new MemoryNodeStorage();
    const save = storage.save.bind(storage);
    let lastMs = 0;
    storage.save = (step, done) => {
      lastMs = Math.max(lastMs, this.nowMs + (step.mustSync ? this.random.int(30) : 0));
      save(step, () => {});
      this.#after(lastMs - this.nowMs, id, () => done(null));
    };
    return storage;
  }
}
