/** A live move from a real etcd, with clients that know both sides, and faults in `follow` and `cutover`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, prefix } from '@quorate/client';
import { type Cluster, findEtcd } from '@quorate/testing';
import { describe, expect, onTestFinished, test } from 'vitest';
import { eventually, type Program } from '../clients/support/program.ts';
import { endpointsOf, killing, LiveMove, open } from '../support/live-move.ts';

/** Writers, a watcher and the holder of a lease, which go on whatever fails. */
class Users {
  /** The revision of each acknowledged write, by its value. */
  readonly acknowledged = new Map<string, number>();
  readonly seen: [revision: number, value: string][] = [];
  watchFailure: unknown = null;
  #isRunning = true;
  readonly #loops: Promise<void>[];

  constructor(client: Client, lease: bigint, startRevision: number) {
    let count = 0;
    const write = async () => {
      const value = `${count++}`;
      const { header } = await client.kv.put(`load/${count % 20}`, value);
      this.acknowledged.set(value, header.revision);
    };
    const renew = () => client.lease.keepAliveOnce(lease);
    this.#loops = [this.#repeat(write, 100), this.#repeat(write, 100), this.#repeat(renew, 500)];
    this.#watch(client, startRevision).catch((error) => {
      this.watchFailure = error;
    });
    onTestFinished(() => this.stop());
  }

  async progress(): Promise<void> {
    const before = this.acknowledged.size;
    await eventually(() => expect(this.acknowledged.size).toBeGreaterThan(before + 5));
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  async #repeat(work: () => Promise<unknown>, pauseMs: number): Promise<void> {
    while (this.#isRunning) await Promise.all([work().catch(() => {}), sleep(pauseMs)]);
  }

  async #watch(client: Client, startRevision: number): Promise<void> {
    const watch = client.watch(prefix('load/'), { startRevision, establishTimeoutMs: Infinity });
    for await (const { kv } of watch.events()) this.seen.push([kv.modRevision, kv.text]);
  }
}

async function crashLeader(cluster: Cluster): Promise<void> {
  const member = (await cluster.leader()) ?? cluster.members[0]!;
  await member.end('SIGKILL');
  cluster.restart(member);
}

/** Repeats a cutover that a busy machine has undone before it came to its command. */
async function faulty(move: LiveMove, fault: () => string): Promise<Program> {
  for (let attempt = 1; ; attempt++) {
    const cutover = move.cutover(`echo reached; ${fault()}`);
    await cutover.ended;
    if (cutover.stdout.includes('reached')) return cutover;
    expect(attempt, cutover.stderr).toBeLessThan(8);
  }
}

describe.skipIf(findEtcd() === null)('a live move', () => {
  test('loses no write, event, lease or user, and never has two sides that write', async () => {
    await using move = await LiveMove.start(3);
    move.user = 'root:secret';
    const etcd = open(endpointsOf(move.etcd), move.user);
    const retried = <T>(work: () => Promise<T>) => eventually(work);
    await etcd.auth.addUser('root', 'secret');
    await etcd.auth.grantRole('root', 'root');
    await etcd.auth.enable();
    const early = await etcd.lease.grant(3_600);
    const { header } = await etcd.kv.put('early', 'x', { lease: early.id });
    await move.restore();

    const held = await etcd.lease.grant(10);
    await etcd.kv.put('held', 'x', { lease: held.id });
    const users = new Users(open(move.endpoints, move.user, 3_000), held.id, header.revision);
    let follow = await move.follow();
    await users.progress();
    const quorate = open(endpointsOf(move.quorate), move.user);
    const expectClosed = async () => {
      for (const endpoint of endpointsOf(move.quorate))
        expect(await retried(() => fetch(`http://${endpoint}/readyz`))).toMatchObject({ ok: false });
      const answer = await quorate.kv.put('probe', 'y', { timeoutMs: 500 }).catch(() => null);
      if (answer !== null) expect(answer.header.clusterId).toBe(header.clusterId);
    };
    await expectClosed();

    // A revision that is larger than a request, a revocation, and a user.
    await etcd.kv.put('large', Buffer.alloc(1_400_000, 'x'));
    await etcd.lease.revoke(early.id);
    await etcd.auth.addUser('ada', 'first');
    await crashLeader(move.quorate);
    await follow.stop('SIGKILL');
    await etcd.auth.changePassword('ada', 'second');
    await etcd.auth.grantRole('ada', 'root');
    await crashLeader(move.etcd);
    await users.progress();
    follow = await move.follow();
    await retried(() => etcd.kv.compact(header.revision));

    // The command fails.
    expect((await faulty(move, () => 'false')).stderr).toMatch(/The cutover was undone/);
    await users.progress();
    await expectClosed();

    // The cutover dies behind the fence, and `follow` undoes it.
    await follow.stop('SIGKILL');
    await faulty(move, () => 'kill -9 $PPID');
    for (const write of [
      () => etcd.kv.put('k', 'v'),
      () => etcd.kv.delete('held'),
      () => etcd.lease.revoke(held.id),
    ])
      await retried(() => expect(write()).rejects.toMatchObject({ code: 'CORRUPT_CLUSTER' }));
    await expectClosed();
    follow = await move.follow();
    await users.progress();
    await follow.stop('SIGTERM');
    expect(await follow.ended).toBe(0);

    // Everything dies at once, and the next cutover finishes.
    await faulty(move, () => `${killing(move.etcd)}; ${killing(move.quorate)}; kill -9 $PPID`);
    await Promise.all([...move.etcd.members, ...move.quorate.members].map(({ ended }) => ended));
    for (const member of move.quorate.members) move.quorate.restart(member);
    expect(await move.finish()).toMatch(/Quorate is open/);
    await users.progress();
    expect((await quorate.kv.get('held'))?.lease).toBe(held.id);
    await users.stop();

    const last = await retried(() => quorate.kv.put('load/last', 'last'));
    await eventually(() =>
      expect(users.watchFailure ?? users.seen.at(-1)).toEqual([last.header.revision, 'last']),
    );
    const history: [number, string][] = [];
    for await (const { kv } of quorate.watch(prefix('load/'), { startRevision: header.revision }).events()) {
      history.push([kv.modRevision, kv.text]);
      if (kv.modRevision === last.header.revision) break;
    }
    expect(users.seen).toEqual(history);
    const revisions = new Map(history.map(([revision, value]) => [value, revision]));
    expect([...users.acknowledged].filter(([value, revision]) => revisions.get(value) !== revision)).toEqual(
      [],
    );
    expect((await open(endpointsOf(move.quorate), 'ada:second').kv.get('large'))?.value.length).toBe(
      1_400_000,
    );
    expect(await quorate.kv.get('early')).toBeNull();
    expect(await quorate.lease.list()).not.toContain(early.id);
    await expect(quorate.kv.get('held', { revision: 1 })).rejects.toMatchObject({ code: 'COMPACTED' });

    // The fence outlasts a restart, and leases end again.
    for (const member of move.etcd.members) move.etcd.restart(member);
    await retried(() => expect(etcd.kv.put('k', 'v')).rejects.toMatchObject({ code: 'CORRUPT_CLUSTER' }));
    await eventually(async () => expect(await quorate.kv.get('held')).toBeNull());
  }, 900_000);

  test('says when etcd has compacted what the copy lacks, and leaves etcd open', async () => {
    await using move = await LiveMove.start(1);
    const etcd = open(endpointsOf(move.etcd));
    await move.restore();
    await (await move.follow()).stop();
    for (const value of ['a', 'b', 'c']) await etcd.kv.put('key', value);
    await etcd.kv.compact(4);
    const follow = move.migrate('follow');
    expect(await follow.ended).toBe(1);
    expect(follow.stderr).toMatch(/etcd has compacted revisions that the copy still lacks/);
    expect(await move.cutover().ended).toBe(1);
    await etcd.kv.put('key', 'd');
  }, 600_000);

  test('refuses an etcd with other data at the same revision', async () => {
    await using move = await LiveMove.start(1);
    const member = move.etcd.members[0]!;
    await open(endpointsOf(move.etcd)).kv.put('key', 'a');
    await move.restore();
    await member.end('SIGKILL');
    member.wipe();
    member.start({ initial: move.etcd.initialCluster([member]), state: 'new' });
    await move.etcd.waitUntilServing([member]);
    await open(endpointsOf(move.etcd)).kv.put('key', 'b');
    const follow = move.migrate('follow');
    expect(await follow.ended).toBe(1);
    expect(follow.stderr).toMatch(/the copy differs from etcd at revision 2/);
  }, 600_000);
});
