/** A burst of one kind of request costs neither the leader, nor leases, nor other requests. */
import type { UnaryHandler } from '@quorate/grpc-server';
import { StoreBusyError, TransactionSuspendedError } from '@quorate/mvcc';
import { services } from '@quorate/proto';
import { describe, expect, test, vi } from 'vitest';
import { DomainError } from '../../src/errors.ts';
import type { Member } from '../../src/member/member.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { ask, handlersOf, KeepAlive, refusalOf } from '../support/cluster-clients.ts';
import { call } from '../support/direct-calls.ts';
import { SimCluster } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

const { Range, Txn } = services['etcdserverpb.KV'];
const { LeaseTimeToLive } = services['etcdserverpb.Lease'];
const NO_DEADLINE = Number.POSITIVE_INFINITY;

async function ofThree() {
  const cluster = new SimCluster(1, ['a', 'b', 'c']);
  await cluster.bootstrap();
  await cluster.pass(1000);
  const leader = await cluster.leader();
  for (const member of cluster.running) handlersOf(member);
  const [follower, other] = cluster.others(leader) as [Member, Member];
  return { cluster, leader, follower, other };
}

describe('lists', () => {
  const all = { key: Buffer.of(0), rangeEnd: Buffer.of(0), serializable: true };
  const LISTS = [
    { name: 'range', path: Range.path, request: Range.request.encode(all) },
    {
      name: 'filtered range',
      path: Range.path,
      request: Range.request.encode({ ...all, minModRevision: 99_999n }),
    },
    { name: 'txn', path: Txn.path, request: Txn.request.encode({ success: [{ requestRange: all }] }) },
  ];

  function begin(member: Member, { path, request }: (typeof LISTS)[number]): TestUnaryCall {
    const handler = handlersOf(member).get(path);
    const begun = new TestUnaryCall(path, {});
    if (handler?.kind === 'unary') handler.handle(request, begun);
    return begun;
  }

  test.each(LISTS)(
    'a get overtakes a burst of short ones, which end with the member: $name',
    async (list) => {
      const { cluster, leader } = await ofThree();
      cluster.env.costPerLookMs = 0.1;
      const calls = Array.from({ length: 200 }, () => begin(leader, list));
      await call(handlersOf(leader), Range, { key: Buffer.from('k'), serializable: true });
      leader.abort(new Error('a failed sync'));
      await cluster.pass(500);
      expect(calls[0]!.failure).toBeNull();
      expect(calls.at(-1)!.failure?.message).toBe('etcdserver: server stopped');
    },
  );

  const hash = {
    name: 'hash',
    path: services['etcdserverpb.Maintenance'].HashKV.path,
    request: new Uint8Array(0),
  };

  const compare = {
    name: 'compare',
    path: Txn.path,
    request: Txn.request.encode({ compare: [{ ...all, version: 1n }] }),
  };

  test.each([...LISTS, hash, compare])('a long one stops when its caller has gone: $name', async (list) => {
    const { cluster, leader } = await ofThree();
    const success = Array.from({ length: 2000 }, (_, key) => put(`${key}`, 'v'));
    await cluster.propose(leader, { kind: 'txn', compare: [], success, failure: [] });
    cluster.env.costPerLookMs = 2;
    const begun = begin(leader, list);
    cluster.env.costPerLookMs = 0;
    begun.cancel();
    await cluster.pass(10);
    expect(begun.failure?.message).toBe('etcdserver: request canceled');
  });
});

test('serializable gets that each wait for the disk are spread over turns', async () => {
  const { cluster, follower } = await ofThree();
  const handler = handlersOf(follower).get(Range.path) as UnaryHandler;
  const calls = Array.from({ length: 100 }, () => new TestUnaryCall(Range.path, {}));
  const answered = () => calls.filter(({ response }) => response !== null).length;
  cluster.env.costPerLookMs = 1;
  for (const each of calls)
    handler.handle(Range.request.encode({ key: Buffer.from('k'), serializable: true }), each);
  cluster.env.costPerLookMs = 0;
  expect(answered()).toBeLessThan(10);
  await cluster.eventually(() => answered() === 100);
});

test('the reads of one round run in order over several turns, without waiting for a tick', async () => {
  const { cluster, follower } = await ofThree();
  const { env } = cluster;
  const order: (number | 'poll')[] = [];
  const timesMs: number[] = [];
  for (let number = 0; number < 100; number++) {
    follower.confirmRead(NO_DEADLINE, () => {
      if (number === 0) env.afterPoll(() => order.push('poll'));
      order.push(number);
      env.costPerLookMs = 1;
      timesMs.push(env.monotonicMs());
      env.costPerLookMs = 0;
    });
  }
  await cluster.eventually(() => order.length === 101);
  expect(order.indexOf('poll')).toBeLessThan(50);
  expect(order.filter((each) => each !== 'poll')).toEqual([...Array(100).keys()]);
  expect(timesMs.at(-1)! - timesMs[0]!).toBeLessThan(110);
});

test('a renewal does not queue behind the reads of its round', async () => {
  const { cluster, leader } = await ofThree();
  await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 4 });
  let renewedBefore: number | undefined;
  leader.confirmRead(NO_DEADLINE, () => {
    renewedBefore = leader.lessor.renewedTotal;
  });
  await new KeepAlive(cluster, leader).renew(7n);
  expect(renewedBefore).toBe(1);
});

test('gets of a large value at the same time each get what they asked for', async () => {
  const { cluster, leader } = await ofThree();
  for (const length of [40_000, 50_000]) await cluster.put(leader, 'k', 'v'.repeat(length));
  const asked = [{ keysOnly: true }, {}, { revision: 2n }, { keysOnly: true }, {}, { revision: 2n }];
  const gets = asked.map((options) => call(handlersOf(leader), Range, { key: Buffer.from('k'), ...options }));
  const lengths = (await cluster.until(Promise.all(gets))).map(({ kvs }) => kvs[0]!.value.length);
  expect(lengths).toEqual([0, 50_000, 40_000, 0, 50_000, 40_000]);
});

describe('large writes at a follower', () => {
  const large = put('k', 'v'.repeat(1 << 20));
  const write = (member: Member, count: number) =>
    Array.from(
      { length: count },
      () => new Promise((resolve) => member.propose(large, 0, NO_DEADLINE, resolve)),
    );

  test('are passed on 16 MiB at a time, which the transport does not drop', async () => {
    const { cluster, leader, follower, other } = await ofThree();
    cluster.network.cut(leader.memberId, follower.memberId);
    const errors = Promise.all(write(follower, 20));
    await cluster.pass(700);
    expect(other.store.get(large.key)?.version).toBe(16);
    cluster.network.heal();
    expect(new Set(await cluster.until(errors))).toEqual(new Set([null]));
  });

  test('do not hold up later ones if they are lost', async () => {
    const { cluster, leader, follower } = await ofThree();
    cluster.network.cut(follower.memberId, leader.memberId);
    write(follower, 16);
    await cluster.pass(100);
    cluster.network.heal();
    expect(await cluster.until(write(follower, 1)[0]!, 500)).toBeNull();
  });

  test("do not starve the leader's own when their appends overlap", async () => {
    const { cluster, leader, follower } = await ofThree();
    const wal = cluster.host(cluster.nameOf(leader)).wal!;
    const append = wal.append.bind(wal);
    wal.append = (batch, synced) => append(batch, (error) => cluster.env.setTimer(300, () => synced(error)));
    const done = vi.fn();
    for (let round = 0; round < 5; round++) {
      write(follower, 5);
      await cluster.pass(200);
      if (round === 1) leader.propose(put('own', 'v'), 0, NO_DEADLINE, done);
    }
    expect(done).toHaveBeenCalledWith(null, expect.anything());
  });

  test('wait at a leader that cannot take them yet', async () => {
    const { cluster, leader, follower, other } = await ofThree();
    cluster.crash(cluster.nameOf(other));
    leader.cluster.moveLeader(other.memberId, NO_DEADLINE, () => {});
    expect(new Set(await cluster.until(Promise.all(write(follower, 6))))).toEqual(new Set([null]));
  });
});

describe.each(['leader', 'follower'] as const)('sem-092 while the leader cannot apply, at the %s', (role) => {
  async function lagging() {
    const stage = await ofThree();
    const { cluster, leader, follower } = stage;
    await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 4 });
    const busy = vi.spyOn(leader.store, 'begin').mockImplementation(() => {
      throw new StoreBusyError('full');
    });
    await cluster.put(follower, 'k', 'v');
    return { ...stage, busy, asked: stage[role], keepAlive: new KeepAlive(cluster, stage[role]) };
  }

  test('a lease is renewed at once, and lives on', async () => {
    const { cluster, leader, busy, keepAlive } = await lagging();
    for (let round = 0; round < 5; round++) {
      const askedMs = cluster.env.monotonicMs();
      expect(await keepAlive.renew(7n)).toBe(4n);
      expect(cluster.env.monotonicMs() - askedMs).toBeLessThan(100);
      await cluster.pass(1_000);
    }
    busy.mockRestore();
    await cluster.settled();
    expect(leader.lessor.exists(7n)).toBe(true);
  });

  test('case-54 but not one whose revocation another member has acknowledged', async () => {
    const { cluster, follower, keepAlive } = await lagging();
    await cluster.propose(follower, { kind: 'lease-revoke', id: 7n });
    expect(await keepAlive.renew(7n)).toMatch('timed out');
  });

  test('sem-094 one that has expired is reported as gone once its revocation is applied', async () => {
    const stage = await ofThree();
    const { cluster, leader } = stage;
    await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 4 });
    const busy = vi.spyOn(leader.store, 'begin').mockImplementation(() => {
      throw new StoreBusyError('full');
    });
    await cluster.pass(4_500);
    cluster.env.setTimer(2_500, () => busy.mockRestore());
    expect(await new KeepAlive(cluster, stage[role]).renew(7n)).toBe(0n);
  });

  test('nor is a new lease called unknown', async () => {
    const { cluster, follower, keepAlive } = await lagging();
    await cluster.propose(follower, { kind: 'lease-grant', id: 8n, ttlSec: 60 });
    expect(await keepAlive.renew(8n)).toMatch('timed out');
  });

  test('also not when its time is asked for', async () => {
    const { cluster, follower, asked } = await lagging();
    await cluster.propose(follower, { kind: 'lease-grant', id: 8n, ttlSec: 60 });
    expect(await refusalOf(ask(cluster, asked, LeaseTimeToLive, { ID: 8n }))).not.toBe('no refusal');
  });

  test('nor are the keys of a lease listed without the newest', async () => {
    const { cluster, follower, asked } = await lagging();
    await cluster.propose(follower, put('leased', 'v', { lease: 7n }));
    const answer = ask(cluster, asked, LeaseTimeToLive, { ID: 7n, keys: true });
    // A follower lists them from its own store.
    if (asked === follower) expect((await answer).keys).toHaveLength(1);
    else expect(await refusalOf(answer)).not.toBe('no refusal');
  });

  test('nor any renewed without a quorum', async () => {
    const { cluster, leader, follower, other, keepAlive } = await lagging();
    for (const { memberId } of [follower, other]) cluster.network.cut(memberId, leader.memberId);
    await keepAlive.renew(7n);
    expect(leader.lessor.renewedTotal).toBe(0);
  });
});

test.each(['cannot apply yet', 'works through a long entry'])(
  'a lease outlasts a new leader that %s',
  async (how) => {
    const { cluster, leader, follower, other } = await ofThree();
    await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 2 });
    await cluster.settled();
    const busy = [follower, other].map(({ store, env }) =>
      vi.spyOn(store, 'begin').mockImplementation(() => {
        if (how === 'cannot apply yet') throw new StoreBusyError('full');
        // The next slice comes after some time, as if this one had taken it.
        vi.spyOn(env, 'afterPoll').mockImplementationOnce((next) => void env.setTimer(5, next));
        throw new TransactionSuspendedError();
      }),
    );
    await cluster.put(leader, 'k', 'v');
    cluster.crash(cluster.nameOf(leader));
    const next = await cluster.leader();
    await cluster.pass(10_000);
    for (const spy of busy) spy.mockRestore();
    expect(await new KeepAlive(cluster, next).renew(7n)).toBe(2n);
  },
);

test('a renewal whose entry is refused for the load is tried again', async () => {
  const { cluster, leader } = await ofThree();
  await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 3600 });
  const propose = vi.spyOn(leader, 'propose');
  propose.mockImplementationOnce((_operation, _bytes, _deadlineMs, done) =>
    done(new DomainError('TOO_MANY_REQUESTS'), null),
  );
  expect(await new KeepAlive(cluster, leader).renew(7n)).toBe(3600n);
  expect(propose).toHaveBeenCalledTimes(2);
});

test("a renewal that needs an entry does not hold up another client's while applying lags", async () => {
  const { cluster, leader, follower } = await ofThree();
  await cluster.propose(leader, { kind: 'lease-grant', id: 8n, ttlSec: 300 });
  await cluster.pass(20_000);
  await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 4 });
  const busy = vi.spyOn(leader.store, 'begin').mockImplementation(() => {
    throw new StoreBusyError('full');
  });
  const [long, short] = [new KeepAlive(cluster, follower), new KeepAlive(cluster, follower)];
  long.send(8n);
  short.send(7n);
  await cluster.pass(500);
  expect([long.stream.take().length, short.stream.take().length]).toEqual([0, 1]);
  busy.mockRestore();
  await cluster.pass(1_000);
  expect(long.stream.take()).toHaveLength(1);
});

test('a forwarded put that exceeds the room for uncommitted entries gets in between steady writes', async () => {
  const cluster = new SimCluster(1, ['a', 'b', 'c'], { maxRequestBytes: 100 << 20 });
  await cluster.bootstrap();
  await cluster.pass(1000);
  const leader = await cluster.leader();
  for (const host of cluster.hosts.values()) host.diskDelayMs = 5;
  const writeOn = (): void => {
    leader.propose(put('k', 'v'), 0, NO_DEADLINE, () => {});
    cluster.env.setTimer(4, writeOn);
  };
  writeOn();
  await cluster.put(cluster.others(leader)[0]!, 'huge', 'x'.repeat(65 << 20));
});
