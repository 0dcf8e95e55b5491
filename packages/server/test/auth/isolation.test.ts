/**
 * Random users send random requests of every kind while their permissions change. Judged from outside, by a
 * naive list of permissions: no answer or event holds a key or value that its user may not read, and no key
 * changes that its user may not write. `QUORATE_SEED=...` replays a run.
 */
import { type MethodDescriptor, services } from '@quorate/proto';
import { Random } from '@quorate/testing';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { KeyRanges } from '../../src/auth/key-ranges.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { KV, keys, Lease, READ, SecuredCluster, Watch, WRITE } from './secured-cluster.ts';

const seed = Number(process.env.QUORATE_SEED ?? 1);
const STEPS = 4_000 * Number(process.env.QUORATE_TEST_SCALE ?? 1);
const USERS = ['ann', 'bob', 'cy'];
const QUEUES = ['<a>', '<b>', '<c>'];
/** Every value names its key, so that one pattern finds both in the bytes of an answer. */
const KEYS = QUEUES.flatMap((queue) => [1, 2, 3].map((lease) => `${queue}/${lease}`));
const ANY_KEY = /<[abc]>\/[123]/g;
const BOUNDS = [...QUEUES, ...KEYS].sort();

function contains(range: string, key: string): boolean {
  const [start, end] = range.split('..');
  return end === undefined ? key === start : key >= start! && (end === '' || key < end);
}

it('sem-141 a union of ranges covers what a look at every key says (GHSA-xg4h)', async () => {
  const letters = ['\0', 'a', 'b'];
  const longer = (words: string[]) => words.flatMap((word) => letters.map((letter) => word + letter));
  const bounds = [...letters, ...longer(letters)];
  const everyKey = [...bounds, ...longer(longer(letters))];
  const start = fc.constantFrom(...bounds);
  const range = fc.oneof(
    start,
    fc.tuple(start, fc.constantFrom('', ...bounds.slice(1))).map((ends) => ends.join('..')),
  );
  const layers = fc.array(fc.array(range, { maxLength: 4 }), { minLength: 1, maxLength: 3 });
  const unionOf = ([own, ...shared]: string[][]): KeyRanges =>
    new KeyRanges(own!.map(keys), shared.length === 0 ? null : unionOf(shared));
  const property = fc.property(layers, range, (granted, asked) => {
    const wanted = [asked.split('..')[0]!, ...everyKey.filter((key) => contains(asked, key))];
    const expected = wanted.every((key) => granted.flat().some((one) => contains(one, key)));
    return unionOf(granted).covers(keys(asked)) === expected;
  });
  await fc.assert(property, { numRuns: 5_000 });
  const union = layers.map(unionOf);
  const sameIntervals = fc.property(layers, start, (granted, asked) => {
    const [layered, flat] = [granted, [granted.flat()]].map((ranges) => {
      const interval = unionOf(ranges).intervalOf(Buffer.from(asked));
      return [interval?.start.join(), interval?.end?.join()];
    });
    expect(layered).toEqual(flat);
  });
  await fc.assert(sameIntervals, { numRuns: 5_000 });
  const inclusion = fc.property(union, union, (outer, inner) => {
    const expected = everyKey.map(keys).every((key) => outer.covers(key) || !inner.covers(key));
    return outer.includes(inner) === expected;
  });
  await fc.assert(inclusion, { numRuns: 2_000 });
});

it('what a shared role has lost is searched for once, not for each of its users', () => {
  const permissions = Array.from({ length: 1000 }, (_, at) => keys(`shared/${1000 + at}`));
  const [before, after] = [new KeyRanges(permissions), new KeyRanges(permissions.slice(0, -1))];
  const lookups = vi.spyOn(after, 'intervalOf');
  for (let user = 0; user < 100; user++) {
    const own = [keys(`user/${user}`)];
    expect(new KeyRanges(own, after).includes(new KeyRanges(own, before))).toBe(false);
  }
  expect(lookups.mock.calls.length).toBeLessThan(2 * permissions.length);
});

it('a permission with an empty key, which old releases of etcd stored, grants nothing', () => {
  for (const granted of ['..', '..b']) expect(new KeyRanges([keys(granted)]).covers(keys('a'))).toBe(false);
});

function randomRange(random: Random): string {
  const at = random.int(BOUNDS.length);
  return random.chance(0.4) ? random.pick(KEYS) : `${BOUNDS[at]}..${BOUNDS[at + random.between(1, 7)] ?? ''}`;
}

function randomRequest(random: Random): readonly [MethodDescriptor<unknown, unknown>, object] {
  const { Lock, Unlock } = services['v3lockpb.Lock'];
  const Election = services['v3electionpb.Election'];
  const range = () => ({ ...keys(randomRange(random)), prevKv: random.chance(0.5) });
  const put = (key = Buffer.from(random.pick(KEYS))) => ({
    key,
    value: key,
    lease: random.int(4),
    prevKv: random.chance(0.5),
  });
  const step = (depth: number): object =>
    depth < 4 && random.chance(0.3)
      ? { requestTxn: txn(depth + 1) }
      : random.pick([{ requestRange: range() }, { requestPut: put() }, { requestDeleteRange: range() }]);
  const txn = (depth: number) => ({
    compare: random.chance(0.5) ? [range()] : [],
    [random.pick(['success', 'failure'])]: [step(depth)],
  });
  const [ID, name] = [random.between(1, 3), Buffer.from(random.pick(QUEUES))];
  return random.pick([
    [KV.Range, range()],
    [KV.RangeStream, range()],
    [KV.Put, put()],
    [KV.Put, put()],
    [KV.DeleteRange, range()],
    [KV.Txn, txn(0)],
    [KV.Txn, txn(0)],
    [Watch, { createRequest: { ...range(), startRevision: random.int(2) } }],
    [Lease.LeaseGrant, { ID, TTL: 1e6 }],
    [Lease.LeaseRevoke, { ID }],
    [Lease.LeaseTimeToLive, { ID, keys: true }],
    [Lock, { name, lease: ID }],
    [Unlock, put()],
    [Election.Campaign, { name, lease: ID }],
    [Election.Proclaim, { leader: put() }],
    [Election.Resign, { leader: put() }],
    [Election.Leader, { name }],
    [Election.Observe, { name }],
  ]) as never;
}

it(`sem-143 sem-144 nobody reads or changes a key without the permission (CVE-2023-32082, CVE-2026-33343, CVE-2026-44283; QUORATE_SEED=${seed})`, async () => {
  const random = new Random(seed);
  const cluster = await SecuredCluster.start(1, seed);
  const granted = new Map(USERS.map((user) => [user, new Map<string, number>()]));
  for (const user of USERS) await cluster.addUser(user);
  const seen = { read: 0, write: 0 };
  const judge = (user: string, action: 'read' | 'write', bytes: Uint8Array) => {
    const useless = action === 'read' ? WRITE : READ;
    for (const key of user === 'root' ? [] : (Buffer.from(bytes).toString('latin1').match(ANY_KEY) ?? [])) {
      seen[action]++;
      if (![...(granted.get(user) ?? [])].some(([range, type]) => type !== useless && contains(range, key)))
        expect.fail(`${user} could ${action} ${key}`);
    }
  };
  const changed: Uint8Array[] = [];
  cluster.entry.onApplied(({ events }) => changed.push(...events.map(({ encoded }) => Buffer.from(encoded))));
  const streams: [string, ReturnType<typeof cluster.stream>][] = [];
  for (let step = 0; step < STEPS; step++) {
    const user = random.pick([...USERS, ...USERS, 'root', 'root', 'anonymous']);
    const permissions = granted.get(user);
    const [method, request] = randomRequest(random);
    const handler = cluster.handlers().get(method.path)!;
    if (permissions !== undefined && random.chance(0.15)) {
      const range = permissions.size > 2 ? random.pick([...permissions.keys()]) : randomRange(random);
      if (permissions.delete(range)) await cluster.revoke(user, range);
      else await cluster.grant(user, range, permissions.set(range, random.int(3)).get(range)!);
    } else if (handler.kind === 'stream') {
      streams.push([user, cluster.stream(user, method, [request])]);
      if (streams.length > 40) streams.shift()![1].cancel();
    } else {
      const call = new TestUnaryCall(method.path, cluster.headersOf(user));
      handler.handle(method.request.encode(request), call);
      await cluster.pass(10);
      // Cancel calls that are still waiting for a lock.
      if (call.response === null && call.failure === null) call.cancel();
      judge(user, 'read', call.response ?? Buffer.from(call.failure?.message ?? ''));
    }
    await cluster.pass(10);
    for (const event of changed.splice(0)) judge(user, 'write', event);
    for (const [owner, stream] of streams) for (const bytes of stream.take()) judge(owner, 'read', bytes);
  }
  expect(Math.min(seen.read, seen.write)).toBeGreaterThan(STEPS / 100);
});

it('sem-144 sem-145 a compare at any depth needs read permission, and a lease write permission on its keys', async () => {
  const cluster = await SecuredCluster.start();
  await cluster.addUser('ann', { a: WRITE });
  await cluster.root(Lease.LeaseGrant, { ID: 1, TTL: 100 });
  await cluster.root(KV.Put, { ...keys('z'), lease: 1 });
  const nested = { failure: [{ requestTxn: { compare: [keys('a')] } }] };
  await expect(cluster.as('ann', KV.Txn, nested)).rejects.toThrow('permission denied');
  await expect(cluster.as('ann', KV.Put, { ...keys('a'), lease: 1 })).rejects.toThrow('permission denied');
});
