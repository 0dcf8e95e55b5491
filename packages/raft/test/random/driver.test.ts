/** `RaftDriver` with slow disks, a network that loses and reorders, crashes, and frequent snapshots. */
import { setImmediate } from 'node:timers/promises';
import {
  DriverError,
  EMPTY_CONF,
  MemoryDriverStorage,
  type Message,
  type NodeId,
  RaftDriver,
  type SaveStep,
  type StateMachine,
} from '@quorate/raft';
import { expect, it } from 'vitest';
import { generator } from './generator.ts';

const SEEDS = Number(process.env.RAFT_SEEDS ?? 40);
const FIRST = Number(process.env.RAFT_FIRST_SEED ?? 1);
const IDS = [1n, 2n, 3n];

/** Every proposal that it has applied, in order. */
class History implements StateMachine<number> {
  applied: number[] = [];
  apply = (data: Uint8Array): number => this.applied.push(Number(Buffer.from(data).toString()));
  snapshot = (): Uint8Array => Buffer.from(JSON.stringify(this.applied));
  restore(data: Uint8Array): void {
    this.applied = JSON.parse(Buffer.from(data).toString());
  }
}

class SlowDisk extends MemoryDriverStorage {
  /** Completes the write under way. A crash forgets it. */
  finish: (() => void) | null = null;
  installs = 0;

  override save(step: SaveStep): Promise<void> {
    return new Promise((resolve) => {
      this.finish = () => {
        this.finish = null;
        if (step.snapshot !== null) this.installs++;
        resolve(super.save(step));
      };
    });
  }
}

/** @returns how many snapshots were installed, and how many proposals and reads were answered */
async function run(seed: number, isEarly: boolean) {
  const random = generator(seed);
  const inFlight: ((isDelivered: boolean) => void)[] = [];
  const keepEntries = random(3);
  let cutOff = 0n;
  const start = (id: NodeId, disk: SlowDisk) => {
    const history = new History();
    const post = (message: Message, done: (isDelivered: boolean) => void) =>
      inFlight.push((isDelivered) => {
        const arrives = isDelivered && cutOff !== message.to && cutOff !== id;
        if (arrives) nodes[Number(message.to) - 1]!.driver.receive(message);
        done(arrives);
      });
    const driver = new RaftDriver({
      node: { id, random, maxTailBytes: 1, earlyCommit: isEarly, earlyApply: isEarly },
      storage: disk,
      machine: history,
      transport: {
        send: (message) => void post(message, () => {}),
        sendSnapshot: (message) =>
          new Promise((resolve, reject) => post(message, (arrived) => (arrived ? resolve() : reject()))),
      },
      snapshotEvery: 3,
      keepEntries,
    });
    return { id, disk, history, driver };
  };
  const nodes = IDS.map((id) => start(id, new SlowDisk({ ...EMPTY_CONF, voters: IDS })));
  /** The place in the history that each answered proposal was given. */
  const places = new Map<number, number>();
  const failures: unknown[] = [];
  const unlessRefused = (error: unknown) => error instanceof DriverError || failures.push(error);
  let reads = 0;

  for (let step = 0; step < 3_000; step++) {
    const at = random(nodes.length);
    const { id, disk, history, driver } = nodes[at]!;
    const draw = random(1_000);
    if (draw < 600) inFlight.splice(random(Math.min(3, inFlight.length + 1)), 1)[0]?.(random(30) > 0);
    else if (draw < 830) disk.finish?.();
    else if (draw < 940) driver.tick();
    else if (draw < 975)
      driver.propose(Buffer.from(`${step}`)).then((place) => places.set(step, place), unlessRefused);
    else if (draw < 992) {
      const answered = Math.max(0, ...places.values());
      const check = () => expect(history.applied.length, `read ${++reads}`).toBeGreaterThanOrEqual(answered);
      driver.read().then(check).catch(unlessRefused);
    } else if (draw < 996) cutOff = cutOff === 0n ? id : 0n;
    else if (draw < 998) driver.transferLeadership(IDS[random(3)]!);
    else {
      driver.stop();
      disk.finish = null;
      nodes[at] = start(id, disk);
    }
    await setImmediate();
    for (const node of nodes) if (node.driver.stopped !== null) throw node.driver.stopped.cause;
  }

  cutOff = 0n;
  for (let round = 0; round < 400; round++) {
    for (const deliver of inFlight.splice(0)) deliver(true);
    for (const node of nodes) node.disk.finish?.();
    if (round % 4 === 0) for (const node of nodes) node.driver.tick();
    await setImmediate();
  }
  const { applied } = nodes[0]!.history;
  expect(failures).toEqual([]);
  for (const { driver, history } of nodes) expect([driver.stopped, history.applied]).toEqual([null, applied]);
  for (const [proposal, place] of places) expect(applied[place - 1]).toBe(proposal);
  expect(new Set(applied).size).toBe(applied.length);
  return { installs: nodes.reduce((sum, { disk }) => sum + disk.installs, 0), writes: places.size, reads };
}

it.each([false, true])('every answer holds, and the nodes end alike (early: %s)', async (isEarly) => {
  const tallies = [];
  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
    const explain = (cause: unknown) => Promise.reject(new Error(`RAFT_FIRST_SEED=${seed}`, { cause }));
    tallies.push(await run(seed, isEarly).catch(explain));
  }
  for (const what of ['installs', 'writes', 'reads'] as const)
    expect(tallies.filter((tally) => tally[what] > 0).length, what).toBeGreaterThanOrEqual(SEEDS >> 1);
});
