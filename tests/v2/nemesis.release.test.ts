/**
 * Registers, a lock with a TTL and an in-order queue over v2, while members are killed, paused and cut off.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { services } from '@quorate/proto';
import { Cluster, type ClusterMember, Random } from '@quorate/testing';
import { expect, it, onTestFinished } from 'vitest';
import { type Call, check } from './checker.ts';
import { ask, eventsOf, open, SCALE, type V2Event, type V2Node } from './support.ts';

const seed = process.env.QUORATE_SEED ?? '1';
const PATIENCE = { timeout: 120_000 };
/** Writers wait for the slowest watcher, so that none has a reason to fall out of the history. */
const MAX_LEAD = 700;
const FIRST_INDEX = 4;

const FAULTS: ((cluster: Cluster, victim: ClusterMember) => unknown)[] = [
  (_, victim) => victim.end('SIGKILL'),
  (_, victim) => victim.pause(),
  isolate,
];

function isolate(cluster: Cluster, victim: ClusterMember): void {
  cluster.mesh.cut([victim.name], cluster.others(victim));
  cluster.mesh.cut(cluster.others(victim), [victim.name]);
}

/** Cuts a follower off until the leader has dropped the log that it needs. Its watcher stays connected. */
async function forceSnapshot(cluster: Cluster): Promise<void> {
  const value = Buffer.alloc(1024 * 1024);
  const wasSent = () => cluster.members.some((member) => member.output().includes('receiving a snapshot'));
  for (let attempt = 1; attempt <= 4 && !wasSent(); attempt++) {
    const leader = await cluster.waitForLeader();
    isolate(cluster, cluster.member(cluster.others(leader)[0]!));
    for (let puts = 0; puts < 40 * attempt; puts++)
      await cluster
        .observer(leader)
        .call(services['etcdserverpb.KV'].Put, { key: Buffer.from('filler'), value }, 10_000);
    await cluster.healAll();
  }
  expect(wasSent()).toBe(true);
}

class Workload {
  readonly calls: Call[] = [];
  readonly watches: { event: V2Event; wallMs: number }[][] = [];
  readonly watching = new AbortController();
  isWriting = true;
  newest = FIRST_INDEX;
  readonly #indexes = new Map<string, number>();

  /** How many events the slowest watcher is behind. */
  get lead(): number {
    return this.newest - Math.min(...this.watches.map(({ length }) => length));
  }

  async write(
    member: ClusterMember,
    random: Random,
    weights: Partial<Record<Call['kind'], number>>,
  ): Promise<void> {
    while (this.isWriting) {
      await sleep(random.between(5, 30));
      if (this.lead > MAX_LEAD) continue;
      const kind = random.weighted(weights as Record<Call['kind'], number>);
      const key = { append: '/queue', create: '/lock' }[kind as string] ?? `/registers/${random.int(3)}`;
      const call: Call = {
        kind,
        key,
        value: `v${this.calls.length}`,
        prevIndex: this.#indexes.get(key) ?? 1,
        startMs: performance.now(),
      };
      this.calls.push(call);
      const answer = await ask(member, lineOf(call), { signal: AbortSignal.timeout(2_000) }).catch(
        () => null,
      );
      if (answer === null || answer.status >= 500) continue;
      const { index, json } = answer;
      call.answer = { endMs: performance.now(), index, node: json.node };
      this.newest = Math.max(this.newest, index);
      if (json.node !== undefined) this.#indexes.set(key, json.node.modifiedIndex);
    }
  }

  /** @param pick the member for each request */
  async watch(pick: () => ClusterMember, patienceMs: number): Promise<void> {
    const received: Workload['watches'][number] = [];
    this.watches.push(received);
    while (!this.watching.signal.aborted) {
      const next = (received.at(-1)?.event.node.modifiedIndex ?? 0) + 1;
      const timeout = AbortSignal.timeout(patienceMs);
      try {
        const line = `GET keys?wait=true&stream=true&recursive=true&waitIndex=${next}`;
        const response = await open(pick(), line, {
          signal: AbortSignal.any([this.watching.signal, timeout]),
        });
        for await (const event of eventsOf(response))
          if (response.statusCode === 200) received.push({ event, wallMs: Date.now() });
      } catch {
        if (!timeout.aborted) await sleep(50);
      }
    }
  }
}

function lineOf({ kind, key, value, prevIndex }: Call): string {
  return {
    get: `GET keys${key}?quorum=true`,
    set: `PUT keys${key} value=${value}${value.endsWith('0') ? '&ttl=1' : ''}`,
    create: `PUT keys${key} value=${value}&prevExist=false&ttl=1`,
    swap: `PUT keys${key} value=${value}&prevIndex=${prevIndex}`,
    delete: `DELETE keys${key}?prevIndex=${prevIndex}`,
    append: `POST keys${key} value=${value}`,
  }[kind];
}

const filesOf = (node: V2Node): V2Node[] => (node.dir ? (node.nodes ?? []).flatMap(filesOf) : [node]);

it(`v2 is linearizable, and watchers miss nothing, under faults (QUORATE_SEED=${seed})`, async () => {
  // A short log, so that members catch up by snapshots as well.
  const flags = [
    '--enable-v2',
    '--snapshot-count=20',
    '--snapshot-catchup-entries=10',
    '--auto-compaction-retention=1s',
  ];
  const cluster = await Cluster.start({ kind: 'quorate', size: 3, flags });
  const { members } = cluster;
  const random = new Random(seed);
  const load = new Workload();
  onTestFinished(() => {
    load.isWriting = false;
    load.watching.abort();
    return cluster.stop();
  });
  const watchers = [
    load.watch(() => random.pick(members), 1_000),
    ...members.map((member) => load.watch(() => member, 900_000)),
  ];
  // Dedicated readers: a client that also wrote would be blocked exactly when its member is stale.
  const mixed = { set: 3, create: 1, swap: 3, delete: 1, append: 1 };
  const writers = members.flatMap((member) =>
    [mixed, mixed, { get: 1 }].map((weights, number) =>
      load.write(member, new Random(seed, member.name + number), weights),
    ),
  );
  const progress = (changes: number) =>
    expect.poll(() => load.newest, PATIENCE).toBeGreaterThan(load.newest + changes);

  await progress(30);
  for (let round = 0; round < Math.ceil(2 * SCALE); round++) {
    for (const fault of random.shuffle(FAULTS)) {
      const victim = round % 2 === 0 ? await cluster.waitForLeader() : random.pick(members);
      await expect.poll(() => load.lead, PATIENCE).toBeLessThan(50);
      await fault(cluster, victim);
      await progress(100);
      await cluster.healAll();
    }
  }
  await forceSnapshot(cluster);
  await Promise.all(members.map((member) => member.end('SIGKILL')));
  await cluster.healAll();
  await progress(30);
  load.isWriting = false;
  await Promise.all(writers);

  // Until the last TTL has passed, and members and watchers have all come to the same index.
  let trees: V2Node[][] = [];
  const isSettled = async (): Promise<boolean> => {
    const answers = await Promise.all(
      members.map((member) => ask(member, 'GET keys?recursive=true&quorum=true')),
    );
    trees = answers.map(({ json }) => filesOf(json.node));
    const indexes = [
      ...answers.map(({ index }) => index),
      ...load.watches.map((watch) => watch.at(-1)?.event.node.modifiedIndex),
    ];
    return new Set(indexes).size === 1 && trees.flat().every(({ expiration }) => expiration === undefined);
  };
  await expect.poll(isSettled, PATIENCE).toBe(true);
  load.watching.abort();
  await Promise.all(watchers);

  expect(check({ calls: load.calls, watches: load.watches, trees }).slice(0, 10)).toEqual([]);
  expect(members.flatMap(({ unexpectedEnds }) => unexpectedEnds)).toEqual([]);
  const actions = new Set(load.watches[0]!.map(({ event }) => event.action));
  expect([...actions].sort()).toEqual(['compareAndDelete', 'compareAndSwap', 'create', 'expire', 'set']);
});
