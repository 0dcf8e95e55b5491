/**
 * Changes of permissions that race with requests, lagging members, elections and crashes, in virtual time.
 */
import { services } from '@quorate/proto';
import { Random } from '@quorate/testing';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Member } from '../../src/member/member.ts';
import { AuthorizedStream } from '../../src/services/auth/authorized-stream.ts';
import { Auth, KV, keys, Lease, READ, READWRITE, SecuredCluster, Watch } from './secured-cluster.ts';

const SHORT_LOG = { snapshotCount: 20, snapshotCatchUpEntries: 10, walSegmentBytes: 16 * 1024 };
const DENIED = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
const UNAVAILABLE = 14;

let cluster: SecuredCluster;
let follower: Member;
async function start(seed: number): Promise<void> {
  cluster = await SecuredCluster.start(3, seed, SHORT_LOG);
  await cluster.addUser('ann', { 'a..b': READWRITE, x: READ });
  await cluster.pass(200);
  follower = cluster.others(cluster.entry)[0]!;
}

/** The follower hears nothing of `changes` until time passes after them. */
async function behindItsBack(changes: () => Promise<unknown>): Promise<void> {
  cluster.network.cut(cluster.entry.memberId, follower.memberId);
  await changes();
  expect(follower.appliedIndex).toBeLessThan(cluster.entry.appliedIndex);
  cluster.network.heal();
}

/** The follower learns of `changes` from a snapshot. */
async function inSnapshot(changes: () => Promise<unknown>): Promise<void> {
  await behindItsBack(async () => {
    await changes();
    await cluster.pass(15_000);
    for (let i = 0; i < 250; i++) await cluster.root(KV.Put, { ...keys('a'), value: Buffer.alloc(400) });
    await cluster.pass(1_000);
  });
  await cluster.settled();
  await cluster.pass(200);
  expect(cluster.network.tally.snapshots).toBeGreaterThan(0);
}

const watch = (user: string, ...ranges: string[]) =>
  cluster.stream(
    user,
    Watch,
    ranges.map((range) => ({ createRequest: keys(range) })),
    follower,
  );

describe('a member that lags', () => {
  beforeEach(() => start(1));

  it('sem-154 catches up before it refuses a token or a permission, and keeps the order of a stream', async () => {
    await behindItsBack(() => cluster.addUser('bob', { b: READ }));
    const stream = watch('bob', 'b', 'a', 'b');
    await cluster.as('bob', KV.Range, { ...keys('b'), serializable: true }, follower);
    await cluster.pass(200);
    expect(stream.read().map(({ cancelReason }) => cancelReason)).toEqual(['', DENIED, '']);
    expect(stream.paused).toBe(false);
  });

  it('sem-154 lists many leases to a user that it had not heard of', async () => {
    const grants = Array.from({ length: 300 }, () => cluster.begin('root', Lease.LeaseGrant, { TTL: 600 }));
    await cluster.until(Promise.all(grants));
    await cluster.pass(200);
    await behindItsBack(() => cluster.addUser('bob', { b: READ }));
    expect((await cluster.as('bob', Lease.LeaseLeases, {}, follower)).leases).toHaveLength(300);
  });

  it.each<[string, string, () => Promise<unknown>]>([
    ['a revocation', 'permission denied', () => cluster.revoke('ann', 'a..b')],
    [
      'a new password',
      'invalid auth token',
      () => cluster.root(Auth.UserChangePassword, { name: 'ann', password: 'x' }),
    ],
  ])(
    'sem-152 case-62 neither reads nor writes after %s that it had not heard of',
    async (_, text, change) => {
      await behindItsBack(change);
      const chunks = cluster.stream('ann', KV.RangeStream, [keys('a')], follower);
      const answers: Promise<unknown>[] = [
        cluster.begin('ann', KV.Range, keys('a'), follower),
        cluster.begin('ann', KV.Range, keys('a..b'), follower),
        // Its own error would tell something about the store.
        cluster.begin('ann', KV.Range, { ...keys('a'), revision: 99 }, follower),
        cluster.begin('ann', KV.Txn, { success: [{ requestRange: keys('a') }] }, follower),
        cluster.begin('ann', KV.Put, keys('a'), follower),
      ];
      await cluster.until(Promise.allSettled(answers));
      for (const answer of answers) await expect(answer).rejects.toThrow(text);
      expect([chunks.messages, cluster.entry.store.revision]).toEqual([[], 1]);
      expect(chunks.ended?.status).toBeGreaterThan(0);
    },
  );

  it('takes no order from a former administrator', async () => {
    await cluster.root(Auth.UserGrantRole, { user: 'ann', role: 'root' });
    await cluster.pass(200);
    await behindItsBack(() => cluster.root(Auth.UserRevokeRole, { name: 'ann', role: 'root' }));
    await expect(cluster.as('ann', KV.Compact, { revision: 1 }, follower)).rejects.toThrow(
      'permission denied',
    );
  });

  it('case-62 serves no stranger once authentication is on, and asks its watchers to log in', async () => {
    await cluster.root(Auth.AuthDisable, {});
    await cluster.pass(200);
    const stream = watch('stranger', 'a');
    await behindItsBack(() => cluster.root(Auth.AuthEnable, {}));
    const answers = [
      cluster.begin('stranger', KV.Range, keys('a'), follower),
      cluster.begin('stranger', KV.Put, keys('a'), follower),
      cluster.begin('stranger', KV.Compact, { revision: 1 }, follower),
    ];
    const settled = await cluster.until(Promise.allSettled(answers));
    expect(settled.map(({ status }) => status)).toEqual(['rejected', 'rejected', 'rejected']);
    expect(stream.ended?.status).toBe(UNAVAILABLE);
  });

  it('case-08 learns of a revocation from a snapshot before its watchers see what the snapshot holds', async () => {
    const stream = watch('ann', 'a');
    await inSnapshot(() => cluster.revoke('ann', 'a..b'));
    expect(follower.auth.revision).toBe(cluster.entry.auth.revision);
    expect(stream.read()).toMatchObject([{ created: true }, { canceled: true, cancelReason: DENIED }]);
  });

  it('sem-153 keeps its tokens through a snapshot', async () => {
    await inSnapshot(async () => {});
    expect((await cluster.as('ann', KV.Range, keys('a'), follower)).kvs).toHaveLength(1);
  });

  it('sem-135 drops them if the snapshot hides that authentication was off', async () => {
    await inSnapshot(async () => {
      await cluster.root(Auth.AuthDisable, {});
      await cluster.root(Auth.AuthEnable, {});
      await cluster.logIn('root');
    });
    await expect(cluster.as('ann', KV.Range, keys('a'), follower)).rejects.toThrow('invalid auth token');
  });
});

describe('open streams', () => {
  beforeEach(() => start(2));

  it('a revocation from a shared role ends only the watches that no other role permits', async () => {
    await cluster.addUser('bob', { a: READ });
    await cluster.root(Auth.UserGrantRole, { user: 'bob', role: 'ann' });
    const stream = watch('bob', 'a', 'a..b', 'x');
    await cluster.pass(200);
    await cluster.revoke('ann', 'a..b');
    await cluster.pass(200);
    expect(stream.read().filter(({ canceled }) => canceled)).toMatchObject([{ watchId: 1n }]);
  });

  it('sem-128 a revocation ends the watches and observers that needed the permission, and no others', async () => {
    const stream = watch('ann', 'a..b', 'x', 'x..');
    const { Observe } = services['v3electionpb.Election'];
    const observer = cluster.stream('ann', Observe, [{ name: Buffer.from('a') }]);
    await cluster.pass(200);
    expect(stream.read().map(({ cancelReason }) => cancelReason)).toEqual(['', '', DENIED]);
    await cluster.revoke('ann', 'a..b');
    for (const key of ['a/1', 'x']) await cluster.root(KV.Put, keys(key));
    await cluster.pass(200);
    expect(stream.read()).toMatchObject([
      { watchId: 0n, canceled: true, cancelReason: DENIED },
      { watchId: 1n, events: [{}] },
    ]);
    expect([observer.messages, observer.ended?.message]).toEqual([[], 'etcdserver: permission denied']);
  });

  it('a grant does not check each watch again', async () => {
    watch('ann', 'a1', 'a2', 'a3');
    await cluster.pass(200);
    const check = vi.spyOn(AuthorizedStream.prototype, 'check');
    onTestFinished(() => check.mockRestore());
    await cluster.grant('ann', 'z', READ);
    await cluster.pass(200);
    expect(check).toHaveBeenCalledOnce();
  });

  it.each([
    [
      'the end of its range',
      'a..c',
      () => cluster.grant('ann', 'b..c', READ),
      () => cluster.revoke('ann', 'b..c'),
    ],
    ['all of its range', 'y', () => cluster.grant('ann', 'y', READ), () => cluster.revoke('ann', 'y')],
    [
      'the role root',
      'y',
      () => cluster.root(Auth.UserGrantRole, { user: 'ann', role: 'root' }),
      () => cluster.root(Auth.UserRevokeRole, { name: 'ann', role: 'root' }),
    ],
  ])('sem-128 a watch that has seen a grant ends when it loses %s', async (_, range, give, take) => {
    await give();
    const stream = watch('ann', range);
    await cluster.pass(200);
    await cluster.grant('ann', 'z', READ);
    await take();
    await cluster.pass(200);
    expect(stream.read().map(({ cancelReason }) => cancelReason)).toEqual(['', DENIED]);
  });

  it('case-62 outlive their token but not their user, whose lease then expires as ever', async () => {
    const watches = watch('ann', 'a');
    await cluster.as('ann', Lease.LeaseGrant, { ID: 1, TTL: 310 });
    await cluster.as('ann', KV.Put, { ...keys('a1'), lease: 1 });
    const renewals = cluster.stream('ann', Lease.LeaseKeepAlive, [{ ID: 1 }]);
    cluster.env.advance(301_000);
    watches.send(Watch.request.encode({ createRequest: keys('x') }));
    expect(watches.read().map(({ canceled }) => canceled)).toEqual([false, false]);
    await cluster.logIn('root');
    await cluster.root(Auth.UserDelete, { name: 'ann' });
    await cluster.eventually(() => follower.store.get(Buffer.from('a1')) === null);
    expect([watches.ended?.status, renewals.ended?.status]).toEqual([UNAVAILABLE, UNAVAILABLE]);
  });
});

it('a lock is not granted to a waiter that has lost its permission', async () => {
  await start(4);
  const { Lock, Unlock } = services['v3lockpb.Lock'];
  const name = Buffer.from('a');
  const { key } = await cluster.root(Lock, { name });
  const waiting = cluster.begin('ann', Lock, { name }).then(() => 'granted', String);
  await cluster.pass(200);
  await cluster.revoke('ann', 'a..b');
  await cluster.root(Unlock, { key });
  expect(await cluster.until(waiting)).toContain('permission denied');
});

it('case-63 a write is applied everywhere, also where its token is unknown', async () => {
  await start(3);
  const name = cluster.nameOf(follower);
  await cluster.until(follower.stop());
  const restarted = await cluster.start(name);
  await cluster.as('ann', KV.Put, keys('a'));
  await expect(cluster.as('ann', KV.Range, keys('a'), restarted)).rejects.toThrow('invalid auth token');
  expect(await cluster.get(restarted, 'a')).toBe('');
});

const SEEDS = Array.from({ length: Math.ceil(5 * Number(process.env.QUORATE_TEST_SCALE ?? 1)) }, (_, i) => i);
it.each(SEEDS)(
  'case-08 crashes during grants and revocations: every write had its permission (seed %i)',
  async (seed) => {
    await start(seed);
    const random = new Random(seed);
    const outcomes = new Set<boolean>();
    for (let round = 0; round < 20; round++) {
      const anywhere = () => random.pick(cluster.running);
      const ignore = () => {};
      const range = keys('a..b');
      if (round % 2 === 0)
        cluster.begin('root', Auth.RoleRevokePermission, { role: 'ann', ...range }, anywhere()).catch(ignore);
      else
        cluster
          .begin(
            'root',
            Auth.RoleGrantPermission,
            { name: 'ann', perm: { permType: READWRITE, ...range } },
            anywhere(),
          )
          .catch(ignore);
      cluster.begin('ann', KV.Put, keys('a'), anywhere()).catch(ignore);
      cluster.env.advance(random.int(6));
      const victim = cluster.nameOf(anywhere());
      cluster.crash(victim);
      const member = await cluster.start(victim);
      member.onApplied(() => expect(member.auth.roles.get('ann')).toHaveLength(2));
      await cluster.pass(4_000);
      cluster.entry = await cluster.leader();
      for (const user of ['root', 'ann']) await cluster.logIn(user);
      const isGranted = (await cluster.root(Auth.RoleGet, { role: 'ann' })).perm.length === 2;
      outcomes.add(isGranted);
      for (const each of cluster.running)
        expect(await cluster.as('ann', KV.Put, keys('a'), each).then(Boolean, () => false)).toBe(isGranted);
      await cluster.settled();
      const states = cluster.running.map(({ auth, store }) => [
        auth.revision,
        auth.users,
        auth.roles,
        store.revision,
      ]);
      expect(states).toEqual([states[0], states[0], states[0]]);
    }
    expect(outcomes.size).toBe(2);
  },
);

describe('a member that is cut off', () => {
  beforeEach(async () => {
    await start(1);
    cluster.network.partition(
      [follower.memberId],
      cluster.others(follower).map(({ memberId }) => memberId),
    );
  });

  it("fails a login with a text after which Go's client still resumes its watches", async () => {
    const login = cluster.as('ann', Auth.Authenticate, { name: 'ann', password: 'secret of ann' }, follower);
    await expect(login).rejects.toThrow('leader changed; try again');
  });

  it('does not deny a watch for a token that it cannot know', async () => {
    await cluster.eventually(() => follower.leader === 0n);
    await cluster.logIn('ann');
    const stream = watch('ann', 'a');
    await cluster.pass(500);
    cluster.network.heal();
    await cluster.pass(2_000);
    expect(stream.read()).toMatchObject([{ created: true, canceled: false }]);
  });
});
