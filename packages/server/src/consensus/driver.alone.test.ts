/**
 * The driver over real raft and a real log on a simulated disk, in virtual time; the state machine is a list.
 */
import {
  type ConfState,
  decodeMessage,
  type Entry,
  EntryType,
  encodeConfChange,
  type HardState,
  type Message,
  MessageType,
  makeMessage,
  NONE,
  RawNode,
} from '@quorate/raft';
import { Random, SimDisk, SimEnv, SimNetwork } from '@quorate/testing';
import { type Disk, type DiskFile, openWalInline } from '@quorate/wal';
import { describe, expect, test } from 'vitest';
import type { Env } from '../env.ts';
import { encodeChange } from '../membership/change.ts';
import { ConfHistory } from '../membership/conf-history.ts';
import { OutgoingSnapshots } from '../snapshots/outgoing.ts';
import type { Network } from '../transport/network.ts';
import { NO_PEERS } from '../transport/network.ts';
import { Driver } from './driver.ts';
import { Proposals } from './proposals.ts';
import { Reads } from './reads.ts';
import { WalStorage } from './wal-storage.ts';

const TICK_MS = 100;
/** Nobody here falls so far behind as to need a snapshot. */
const NO_STORE = { openSnapshotSource: () => {} };

function confOf(ids: readonly bigint[]): ConfState {
  return { voters: ids, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
}

function start(options: {
  env: SimEnv;
  disk: Disk;
  id?: bigint;
  ids?: readonly bigint[];
  network?: Network;
}) {
  const { env, disk, id = 1n, ids = [1n], network = NO_PEERS } = options;
  const { wal, recovered } = openWalInline({
    directory: `/${id}`,
    metadata: new Uint8Array(0),
    disk,
    schedule: (flush) => env.afterPoll(flush),
  });
  const hardState: HardState = recovered.hardState ?? { term: 0, vote: NONE, commit: 0 };
  const conf = confOf(ids);
  const snapshots = new OutgoingSnapshots(NO_STORE, env as unknown as Env, new ConfHistory(0, conf));
  const storage = new WalStorage(wal, { hardState, conf }, snapshots);
  const node = new RawNode({
    id,
    storage,
    conf,
    random: (bound) => env.randomInt(bound),
  });
  const applied: string[] = [];
  const failures: Error[] = [];
  const proposals = new Proposals(Number(id));
  const reads = new Reads({ monotonicMs: () => 0 });
  let appliedTerm = 0;
  const driver = new Driver({
    node,
    wal,
    storage,
    snapshots,
    network,
    env: env as unknown as Env,
    proposals,
    reads,
    failpoint: () => {},
    tickMs: TICK_MS,
    appliedTerm: () => appliedTerm,
    onCommitted: (entries: readonly Entry[]) => {
      appliedTerm = entries.at(-1)!.term;
      for (const entry of entries)
        if (entry.type === EntryType.normal && entry.data.length > 0)
          applied.push(Buffer.from(entry.data).toString());
      driver.applied(entries.at(-1)!.index);
    },
    onSnapshot: () => {},
    onSoftState: () => {},
    onTick: () => {},
    onFatal: (error) => failures.push(error),
  });
  const propose = (text: string) => {
    const sequence = proposals.nextSequence();
    proposals.add(sequence, Buffer.from(text), 0, Number.POSITIVE_INFINITY, () => {}, null);
    driver.propose(sequence);
  };
  const readResults: (string | null)[] = [];
  const read = () => {
    reads.add(Number.POSITIVE_INFINITY, (error) => readResults.push(error?.message ?? null));
    driver.scheduleTurn();
  };
  driver.start();
  return { driver, node, wal, applied, failures, propose, read, readResults };
}

test.each([
  ['the term never falls', () => ({ hardState: { term: 0, vote: NONE, commit: 0 } })],
  ['a new term, entries and a snapshot are synced', () => ({ mustSync: false })],
  ['entries are applied once', ({ entries }) => ({ committedEntries: [{ ...entries[0], index: 1 }] })],
  ['only committed entries are applied', ({ entries }) => ({ committedEntries: entries })],
])('the driver stops before it acts on a Ready that breaks the rule: %s', (rule, damage) => {
  const env = new SimEnv(1);
  const { node, wal, propose, applied, failures } = start({ env, disk: new SimDisk(new Random(1)) });
  env.settle();
  const lastIndex = wal.lastIndex();
  const ready = node.ready.bind(node);
  node.ready = () => {
    const sound = ready();
    return { ...sound, ...damage(sound) };
  };
  propose('a');
  env.settle();
  expect(failures).toMatchObject([{ name: 'InvariantError', message: expect.stringContaining(rule) }]);
  expect([applied, wal.lastIndex()]).toEqual([[], lastIndex]);
});

describe('a cluster of one', () => {
  test('campaigns at once: it leads before the first tick', () => {
    const env = new SimEnv(1);
    const { driver } = start({ env, disk: new SimDisk(new Random(1)) });
    env.settle();
    expect([driver.role, driver.leader]).toEqual(['leader', 1n]);
  });

  test('everything proposed in one turn is one append and one sync', () => {
    const env = new SimEnv(1);
    const { disk, syncs } = counting(new SimDisk(new Random(1)));
    const member = start({ env, disk });
    env.settle();
    const before = syncs();
    const texts = Array.from({ length: 64 }, (_, i) => `p${i}`);
    for (const text of texts) member.propose(text);
    env.settle();
    expect(member.applied).toEqual(texts);
    expect(syncs() - before).toBe(1);
  });

  test('what comes in the polls that follow is part of the same append, as long as each brings some, and not for ever', () => {
    const sizesOf = (arrivals: readonly number[]): number[] => {
      const env = new SimEnv(1);
      const member = start({ env, disk: new SimDisk(new Random(1)) });
      env.settle();
      const sizes: number[] = [];
      const append = member.wal.append.bind(member.wal);
      member.wal.append = (batch, done) => {
        sizes.push(batch.entries.length);
        append(batch, done);
      };
      const arrive = (poll: number): void => {
        for (let i = 0; i < arrivals[poll]!; i++) member.propose(`${poll}.${i}`);
        if (poll + 1 < arrivals.length) env.afterPoll(() => arrive(poll + 1));
      };
      arrive(0);
      env.settle();
      expect(member.applied).toHaveLength(arrivals.reduce((sum, count) => sum + count, 0));
      return sizes;
    };
    expect(sizesOf([2, 1, 3])).toEqual([6]);
    // A poll without new proposals ends the batch.
    expect(sizesOf([2, 1, 0, 1])[0]).toBe(3);
    // So does the limit on polls.
    expect(sizesOf(Array(20).fill(2))[0]).toBe(10);
    // A lone proposal does not wait for a second poll.
    expect(sizesOf([1, 0, 1])).toEqual([1, 1]);
    expect(sizesOf([1, 1])).toEqual([1, 1]);
  });

  test('an append may block when nobody waits for anything else: no earlier proposal, no read', () => {
    const appendsOf = (work: (member: ReturnType<typeof start>) => void): (boolean | undefined)[] => {
      const env = new SimEnv(1);
      const member = start({ env, disk: new SimDisk(new Random(1)) });
      env.settle();
      const mayBlock: (boolean | undefined)[] = [];
      const append = member.wal.append.bind(member.wal);
      member.wal.append = (batch, done) => {
        mayBlock.push(batch.mayBlock);
        append(batch, done);
      };
      work(member);
      env.settle();
      return mayBlock;
    };
    const alone = appendsOf(({ propose }) => {
      propose('a');
      propose('b');
    });
    expect(alone).toEqual([true]);
    const besideRead = appendsOf(({ propose, read }) => {
      propose('a');
      read();
    });
    expect(besideRead).toEqual([false]);
    // Here nobody takes the outcome: the first proposal still waits when the second is appended.
    const afterAnother = appendsOf(({ propose, driver }) => {
      propose('a');
      const applied = driver.applied.bind(driver);
      driver.applied = (index) => {
        driver.applied = applied;
        applied(index);
        propose('b');
      };
    });
    expect(afterAnother).toEqual([true, false]);
  });

  test('what is proposed during an append forms the next batch, in order', () => {
    const env = new SimEnv(1);
    const member = start({ env, disk: new SimDisk(new Random(1)) });
    env.settle();
    member.propose('a');
    env.turn(); // raft has it, the log has not written it
    member.propose('b');
    member.propose('c');
    expect(member.applied).toEqual([]);
    env.settle();
    expect(member.applied).toEqual(['a', 'b', 'c']);
  });

  test('case-16 a failed sync ends the member, and nothing of the batch is applied', () => {
    const env = new SimEnv(1);
    const disk = new SimDisk(new Random(1));
    const member = start({ env, disk });
    env.settle();
    disk.inject({ operation: 'sync' });
    member.propose('lost');
    env.settle();
    member.propose('after');
    env.advance(1000);
    expect(member.applied).toEqual([]);
    expect(member.failures).toHaveLength(1);
    expect(member.failures[0]!.message).toMatch(/./);
  });

  test('a crash at any moment keeps what was applied', () => {
    for (let turns = 0; turns < 12; turns++) {
      const env = new SimEnv(turns);
      const disk = new SimDisk(new Random(turns));
      const first = start({ env, disk });
      env.settle();
      const proposed = ['a', 'b', 'c', 'd', 'e'];
      for (const text of proposed) {
        first.propose(text);
        for (let i = 0; i < turns; i++) env.turn();
      }
      const acknowledged = [...first.applied];
      first.driver.end();
      disk.crash();
      const restarted = new SimEnv(turns + 100);
      const second = start({ env: restarted, disk });
      restarted.settle();
      const reopened = second.applied;
      expect(proposed.slice(0, reopened.length)).toEqual(reopened);
      expect(reopened.slice(0, acknowledged.length)).toEqual(acknowledged);
    }
  });

  test('sem-034 a read waits until what is committed has been applied', () => {
    const env = new SimEnv(1);
    const { driver, propose, read, readResults } = start({ env, disk: new SimDisk(new Random(1)) });
    env.settle();
    const applied = driver.applied.bind(driver);
    driver.applied = () => {};
    propose('a');
    env.settle();
    read();
    env.settle();
    expect(readResults).toEqual([]);
    applied(driver.committedIndex);
    expect(readResults).toEqual([null]);
  });

  test('sem-034 reads are confirmed without a log entry', () => {
    const env = new SimEnv(1);
    const member = start({ env, disk: new SimDisk(new Random(1)) });
    env.settle();
    const lastIndex = member.wal.lastIndex();
    member.read();
    member.read();
    env.settle();
    expect(member.readResults).toEqual([null, null]);
    expect(member.wal.lastIndex()).toBe(lastIndex);
  });
});

describe('a follower whose syncs take time', () => {
  const entry = (index: number) => ({ index, term: 1, type: EntryType.normal, data: Buffer.from('x') });

  function follower() {
    const env = new SimEnv(1);
    const sent: Message[] = [];
    const network: Network = {
      ...NO_PEERS,
      send: (_to, parts) => void sent.push(decodeMessage(Buffer.concat([parts].flat()))),
    };
    const { driver, wal, failures, applied } = start({
      env,
      disk: new SimDisk(new Random(1)),
      ids: [1n, 2n, 3n],
      network,
    });
    const held: (() => void)[] = [];
    const append = wal.append.bind(wal);
    wal.append = (batch, done) => append(batch, (error) => held.push(() => done(error)));
    const receive = (fields: Pick<Message, 'type'> & Partial<Message>) => {
      driver.step(makeMessage({ from: 2n, to: 1n, term: 1, ...fields }));
      env.settle();
    };
    return { sent, failures, applied, receive, endSync: () => held.shift()!() };
  }

  test('gives its vote only once that is durable, however often it is asked', () => {
    const { sent, receive, endSync } = follower();
    receive({ type: MessageType.vote });
    receive({ type: MessageType.vote });
    expect(sent).toEqual([]);
    endSync();
    expect(sent).toMatchObject(Array(2).fill({ type: MessageType.voteResponse, reject: false }));
  });

  test('holds back the entries that follow a snapshot while that is being installed', () => {
    const { sent, failures, receive } = follower();
    const meta = { index: 5, term: 1, conf: confOf([1n, 2n, 3n]) };
    receive({ type: MessageType.snapshot, snapshot: { meta, data: new Uint8Array(0) } });
    receive({ type: MessageType.append, index: 5, logTerm: 1, entries: [entry(6)] });
    expect({ sent, failures }).toEqual({ sent: [], failures: [] });
  });

  test('applies nothing that waited for a sync once a snapshot has taken its place', () => {
    const { failures, applied, receive, endSync } = follower();
    const data = encodeConfChange(encodeChange({ origin: 2, sequence: 1 }, { kind: 'remove', id: 3n }));
    const removal = { ...entry(1), type: EntryType.confChange, data };
    receive({ type: MessageType.append, entries: [removal, entry(2)] });
    endSync();
    receive({ type: MessageType.heartbeat, commit: 2 });
    const meta = { index: 5, term: 1, conf: confOf([1n, 2n]) };
    receive({ type: MessageType.snapshot, snapshot: { meta, data: new Uint8Array(0) } });
    endSync();
    expect({ applied, failures }).toEqual({ applied: [], failures: [] });
  });

  test('acknowledges each of two overlapping appends after its own sync', () => {
    const { sent, receive, endSync } = follower();
    receive({ type: MessageType.append, index: 0, logTerm: 0, entries: [entry(1)] });
    receive({ type: MessageType.append, index: 1, logTerm: 1, entries: [entry(2)] });
    expect(sent).toEqual([]);
    for (const index of [1, 2]) {
      endSync();
      expect(sent.splice(0)).toMatchObject([{ type: MessageType.appendResponse, index, reject: false }]);
    }
  });

  test('takes no write for durable because it follows a heartbeat, which needs none', () => {
    const { sent, receive, endSync } = follower();
    receive({ type: MessageType.append, index: 0, logTerm: 0, entries: [entry(1)] });
    for (const term of [1, 2]) {
      receive({ type: MessageType.heartbeat, term });
      receive({ type: MessageType.append, term, index: 1, logTerm: 1 });
    }
    sent.length = 0;
    endSync();
    expect(sent.splice(0).map(({ term }) => term)).toEqual([1, 1]);
    endSync();
    expect(sent.map(({ term }) => term)).toEqual([2]);
  });
});

describe('a cluster of three', () => {
  function cluster(seed: number) {
    const env = new SimEnv(seed);
    const network = new SimNetwork(env, new Random(seed, 'network'));
    const ids = [1n, 2n, 3n];
    const members = ids.map((id) =>
      start({ env, disk: new SimDisk(new Random(seed, `disk ${id}`)), id, ids, network: network.port(id) }),
    );
    return { env, network, members, leader: () => members.find(({ driver }) => driver.role === 'leader')! };
  }

  test('elects a leader, and every member applies the same entries', () => {
    const { env, members, leader } = cluster(7);
    env.advance(5000);
    for (let i = 0; i < 20; i++) leader().propose(`p${i}`);
    members.find((member) => member !== leader())!.propose('from a follower');
    env.advance(2000);
    for (const { applied, failures } of members) {
      expect(failures).toEqual([]);
      expect(applied.toSorted()).toEqual(members[0]!.applied.toSorted());
      expect(applied).toHaveLength(21);
    }
  });

  test('appends may block in followers, never in their leader; what tells of a commit alone is not answered', () => {
    const { env, members, leader } = cluster(7);
    // Start between heartbeats: a heartbeat response that overtakes an append causes an extra probe.
    env.advance(5030);
    const own = leader();
    const appended = new Map(members.map((member) => [member, [] as string[]]));
    for (const member of members) {
      const append = member.wal.append.bind(member.wal);
      member.wal.append = (batch, done) => {
        if (batch.entries.length > 0) appended.get(member)!.push(`${batch.entries.length} ${batch.mayBlock}`);
        append(batch, done);
      };
    }
    const answers: string[] = [];
    const step = own.node.step.bind(own.node);
    own.node.step = (message) => {
      if (message.type === MessageType.appendResponse) answers.push(`${message.from} ${message.index}`);
      step(message);
    };
    own.propose('lone');
    env.advance(30);
    own.propose('a');
    own.propose('b');
    env.advance(30);
    for (const member of members) {
      const expected = member === own ? ['1 false', '2 false'] : ['1 true', '2 true'];
      expect(appended.get(member)).toEqual(expected);
      expect(member.applied).toEqual(['lone', 'a', 'b']);
    }
    // Two appends for each of two followers. Commit-only messages get no response.
    expect(answers).toHaveLength(4);
    expect(new Set(answers).size).toBe(4);
  });

  test('a leader that ends while its disk is late cancels its timers', () => {
    const { env, leader } = cluster(7);
    env.advance(5030);
    const own = leader();
    own.wal.append = () => {};
    own.propose('passed');
    for (let ms = 0; ms < 30 && own.driver.committedIndex < 2; ms++) env.advance(1);
    expect(own.driver.committedIndex).toBe(2);
    const { timerCount } = env;
    own.driver.end();
    // That of the ticks, and that of the grace.
    expect(timerCount - env.timerCount).toBe(2);
  });

  test('evicted entries reach a follower from the log; those not yet applied stay in memory', () => {
    const { env, members, leader } = cluster(7);
    env.advance(5030);
    const own = leader();
    const deaf = members.find((member) => member !== own)!;
    const step = deaf.node.step.bind(deaf.node);
    deaf.node.step = () => {};
    own.propose('applied');
    env.advance(30);
    own.propose('new');
    env.settle();
    expect(own.node.status().tailBytes).toBeGreaterThanOrEqual('appliednew'.length);
    own.node.evict(Number.MAX_SAFE_INTEGER);
    expect(own.node.status().tailBytes).toBe('new'.length);
    deaf.node.step = step;
    env.advance(500);
    expect(deaf.applied).toEqual(['applied', 'new']);
  });

  test('what followers pass on during an append is part of the next one, beside what the leader was asked itself', () => {
    const { env, members, leader } = cluster(7);
    env.advance(5030);
    const own = leader();
    const sizes: number[] = [];
    let isHeld = true;
    const held: (() => void)[] = [];
    for (const { wal } of members) {
      const append = wal.append.bind(wal);
      wal.append = (batch, done) => {
        if (wal === own.wal) sizes.push(batch.entries.length);
        append(batch, (error) => (isHeld ? held.push(() => done(error)) : done(error)));
      };
    }
    own.propose('first');
    env.settle();
    for (const member of members) member.propose('later');
    env.advance(30);
    expect(sizes).toEqual([1]);
    isHeld = false;
    for (const done of held) done();
    env.advance(30);
    expect(sizes.slice(0, 2)).toEqual([1, 3]);
    for (const { applied } of members) expect(applied).toEqual(['first', 'later', 'later', 'later']);
  });

  test('what followers pass on beyond the bytes of an append is left to the bounds of raft at once', () => {
    const { env, members, leader } = cluster(7);
    env.advance(5030);
    const own = leader();
    // The first append does not end.
    for (const { wal } of members) wal.append = () => {};
    own.propose('first');
    env.settle();
    const taken: number[] = [];
    const step = own.node.step.bind(own.node);
    own.node.step = (message) => {
      if (message.type === MessageType.propose) taken.push(message.entries.length);
      step(message);
    };
    const follower = members.find((member) => member !== own)!;
    for (let i = 0; i < 3; i++) follower.propose('x'.repeat(1024 * 1024));
    env.advance(30);
    expect(taken).toEqual([]);
    for (let i = 0; i < 2; i++) follower.propose('x'.repeat(1024 * 1024));
    env.advance(30);
    expect(taken.reduce((sum, count) => sum + count, 0)).toBe(5);
  });

  test('case-27 a leader cut off confirms no read and applies nothing; the others go on', () => {
    const { env, network, members, leader } = cluster(8);
    env.advance(5000);
    const old = leader();
    const oldId = BigInt(members.indexOf(old) + 1);
    network.partition(
      [oldId],
      [1n, 2n, 3n].filter((id) => id !== oldId),
    );
    old.propose('lost');
    old.read();
    env.advance(10_000);
    expect(old.applied).toEqual([]);
    expect(old.readResults.filter((result) => result === null)).toEqual([]);
    const fresh = members.find((member) => member !== old && member.driver.role === 'leader')!;
    fresh.propose('kept');
    fresh.read();
    env.advance(2000);
    expect(fresh.applied).toEqual(['kept']);
    expect(fresh.readResults).toEqual([null]);
    network.heal();
    env.advance(5000);
    expect(old.applied).toEqual(['kept']);
  });

  test('case-30 case-31 losses, repetitions and reordering delay entries and change none', () => {
    const { env, network, members, leader } = cluster(9);
    env.advance(5000);
    network.quality = { delayMs: 5, jitterMs: 120, loss: 0.15, repeat: 0.2 };
    for (let i = 0; i < 30; i++) {
      leader()?.propose(`p${i}`);
      env.advance(50);
    }
    network.quality = { delayMs: 1, jitterMs: 0, loss: 0, repeat: 0 };
    env.advance(20_000);
    const first = members[0]!.applied;
    expect(network.tally.lost).toBeGreaterThan(0);
    expect(network.tally.repeated).toBeGreaterThan(0);
    expect(first.length).toBeGreaterThan(10);
    for (const { applied, failures } of members) {
      expect(failures).toEqual([]);
      expect(applied).toEqual(first);
    }
  });
});

/** A disk that counts the syncs of its files. */
function counting(disk: Disk): { disk: Disk; syncs: () => number } {
  let syncs = 0;
  const countSyncs = (file: DiskFile): DiskFile =>
    replacing(file, {
      sync: () => {
        syncs++;
        file.sync();
      },
    });
  return {
    disk: replacing(disk, {
      open: (path: string, mode: 'create' | 'write' | 'read') => countSyncs(disk.open(path, mode)),
    }),
    syncs: () => syncs,
  };
}

/** The same object with some methods exchanged; the others still run on the original. */
function replacing<T extends object>(original: T, methods: Partial<T>): T {
  return new Proxy(original, {
    get(target, name) {
      const value = Reflect.get(methods, name) ?? Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
