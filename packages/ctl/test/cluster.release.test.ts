/**
 * Commands that change a cluster of three, and locks that outlive its leader: on a real etcd, and on our own.
 */
import { Agent } from 'node:http';
import { connect, lock, openLeaseSession, prefix } from '@quorate/client';
import { CLIENT, Cluster, findEtcd } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ours } from './harness.ts';

const kinds = findEtcd() !== null ? ['quorate', 'etcd'] : ['quorate'];

describe.each(kinds)('a cluster of three: %s', (kind) => {
  let cluster: Cluster;
  beforeAll(async () => {
    cluster = await Cluster.start({ kind: kind as 'etcd' | 'quorate', size: 3 });
  }, 60_000);
  afterAll(() => cluster?.stop());

  const endpoints = () =>
    cluster
      .running()
      .map((member) => member.endpoint)
      .join(',');
  const ctl = (...args: string[]) => ours({ args: ['--endpoints', endpoints(), ...args] });
  const list = async () => {
    const { stdout } = await ctl('member', 'list');
    return stdout
      .trim()
      .split('\n')
      .map((line) => line.split(', '));
  };

  test('member add as learner, update, remove', async () => {
    // Members must have been in touch for five seconds.
    const added = await vi.waitFor(
      async () => {
        const outcome = await ctl('member', 'add', 'm9', '--learner', '--peer-urls=http://127.0.0.1:1');
        expect(outcome).toMatchObject({ code: 0, stderr: '' });
        return outcome;
      },
      { timeout: 20_000, interval: 200 },
    );
    expect(added.stdout).toMatch(
      /^Member +[0-9a-f]+ added as learner to cluster +[0-9a-f]+\n\nETCD_NAME="m9"\nETCD_INITIAL_CLUSTER=".*m9=http:\/\/127\.0\.0\.1:1.*"\nETCD_INITIAL_ADVERTISE_PEER_URLS="http:\/\/127\.0\.0\.1:1"\nETCD_INITIAL_CLUSTER_STATE="existing"\n$/,
    );
    const [id] = (await list()).find((row) => row[1] === 'unstarted')!;
    const promoted = await ctl('member', 'promote', id!);
    expect([promoted.code, promoted.stderr]).toEqual([
      1,
      expect.stringContaining('can only promote a learner member which is in sync with leader'),
    ]);
    expect(await ctl('member', 'update', id!, '--peer-urls=http://127.0.0.1:2')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^Member +[0-9a-f]+ updated in cluster +[0-9a-f]+\n$/),
    });
    const json = await ctl('member', 'update', id!, '--peer-urls=http://127.0.0.1:3', '-w', 'json', '--hex');
    expect(json.stdout).toMatch(new RegExp(`^{"header":{"cluster_id":"[0-9a-f]+",.*"ID":"${id}"`));
    expect(await ctl('member', 'remove', id!)).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^Member +[0-9a-f]+ removed from cluster +[0-9a-f]+\n$/),
    });
    expect(await list()).toHaveLength(3);
    expect((await ctl('member', 'remove', id!)).stderr).toContain('etcdserver: member not found');
  }, 40_000);

  test('sem-199 a lock held and a lock waited for outlive a change of the leader', async () => {
    const clients = cluster.members.map((member) => connect(member.endpoint));
    onTestFinished(() => {
      for (const client of clients) client.close();
    });
    const [one, two] = clients as [(typeof clients)[0], (typeof clients)[0]];
    await using first = await openLeaseSession(one, { ttlSec: 30 });
    await using second = await openLeaseSession(two, { ttlSec: 30 });
    const held = await lock(first, 'moving');
    const waiting = lock(second, 'moving');
    await vi.waitFor(async () => expect(await two.kv.count(prefix('moving/'))).toBe(2), 10_000);
    const leader = await cluster.waitForLeader();
    const [id] = (await list()).find((row) => row[2] !== leader.name)!;
    const moved = await ctl('move-leader', id!);
    expect(moved).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^Leadership transferred from [0-9a-f]+ to [0-9a-f]+\n$/),
    });
    expect(await cluster.waitForLeader(30_000, leader)).not.toBe(leader);
    expect(await held.unlock()).toBe(true);
    expect((await waiting).revision).toBeGreaterThan(held.revision);
  }, 60_000);

  test('member replace: nothing is removed if the new member cannot be added, and a learner stays one', async () => {
    const [target, other] = cluster.members;
    const refusal = async (...flags: string[]) =>
      (await ctl('member', 'replace', target!.name, '--force', ...flags)).stderr;
    // Not a URL that was added before: within one second etcd would give it the same, removed, id.
    const free = '--peer-urls=http://127.0.0.1:11';
    expect(await refusal('--peer-urls=127.0.0.1:1')).toContain('is not a URL');
    expect(await refusal(`--peer-urls=${other!.peerUrl}`)).toContain('has that peer URL');
    expect(await refusal(free, `--name=${other!.name}`)).toContain('has that name');
    const addLearner = () => ctl('member', 'add', 'spare', '--learner', '--peer-urls=http://127.0.0.1:12');
    await vi.waitFor(async () => expect((await addLearner()).code).toBe(0), {
      timeout: 20_000,
      interval: 500,
    });
    expect(await refusal(free)).toContain('is a learner');
    const learners = async () => (await list()).filter((row) => row[5] === 'true').map(([id]) => id!);
    const [old] = await learners();
    expect((await ctl('member', 'replace', 'spare', free)).stderr).toContain(`member promote ${old}`);
    expect(await ctl('member', 'replace', old!, free, '--name=spare', '--wait=1s')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('It stays a learner'),
      stderr: '',
    });
    // The same again must not give it a vote.
    expect((await ctl('member', 'replace', old!, free, '--name=spare')).stdout).toContain(
      'It stays a learner',
    );
    const [successor] = await learners();
    expect(successor).not.toBe(old);
    expect((await ctl('member', 'remove', successor!)).code).toBe(0);
    expect(await list()).toHaveLength(3);
  }, 60_000);

  /** Prepares the replacement of a follower, which has `fault` until the test ends. */
  async function replaceDuring(fault: (name: string, others: string[]) => void) {
    const leader = await cluster.waitForLeader();
    const target = cluster.members.find((member) => member !== leader)!;
    fault(target.name, cluster.others(target));
    onTestFinished(() => cluster.healAll());
    const flags = ['--endpoints', leader.endpoint, '--peer-urls=http://127.0.0.1:13', '--wait=1s'];
    return { target, run: () => ours({ args: ['member', 'replace', target.name, ...flags] }) };
  }

  test('member replace: not a member that only this machine cannot reach', async () => {
    const { run } = await replaceDuring((name) => cluster.mesh.cut([CLIENT], [name]));
    expect(await run()).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringContaining('it may be alive'),
    });
  }, 60_000);

  test('member replace: not a member that answers without a leader', async () => {
    const { target, run } = await replaceDuring((name, others) => cluster.mesh.cut(others, [name]));
    await expect.poll(async () => (await cluster.status(target))?.leader).toBe('');
    expect(await run()).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining('it is not dead') });
  }, 60_000);

  test('member replace: not a silent member if the others cannot be asked about it', async () => {
    const { run } = await replaceDuring((name) => cluster.mesh.cut([CLIENT], [name]));
    vi.spyOn(Agent.prototype, 'createConnection').mockImplementation(() => {
      throw new Error('HTTP is served elsewhere');
    });
    onTestFinished(() => void vi.restoreAllMocks());
    expect(await run()).toEqual({ code: 1, stdout: '', stderr: expect.stringContaining('no /metrics') });
  }, 60_000);

  test('member replace: a dead member, and not one that lives', async () => {
    const leader = await cluster.waitForLeader();
    const [dead] = cluster.members.filter((member) => member !== leader);
    const alive = await ctl('member', 'replace', dead!.name, '--peer-urls=http://127.0.0.1:1');
    expect([alive.code, alive.stdout, alive.stderr]).toEqual([
      1,
      '',
      expect.stringContaining('it is not dead'),
    ]);
    expect(await list()).toHaveLength(3);
    dead!.expectEnd();
    await dead!.end('SIGKILL');
    const fresh = await cluster.prepare('m4');
    const replacing = ctl(
      ...['member', 'replace', dead!.name, `--peer-urls=${fresh.peerUrl}`, '--name=m4', '--wait=40s'],
    );
    let early = '';
    void replacing.then(({ stdout, stderr }) => {
      early = stdout + stderr;
    });
    await vi.waitFor(
      async () => {
        const rows = await list();
        expect(early).toBe('');
        expect(rows.map((row) => row[1]).toSorted()).toEqual(['started', 'started', 'unstarted']);
      },
      { timeout: 30_000, interval: 100 },
    );
    const members = cluster.members.filter((member) => member !== dead);
    fresh.start({ initial: cluster.initialCluster(members), state: 'existing' });
    const outcome = await replacing;
    expect(outcome).toMatchObject({ code: 0, stderr: '' });
    expect(outcome.stdout).toMatch(
      /Removed member .*\nAdded member .* as learner[\s\S]*ETCD_NAME="m4"[\s\S]*done\n$/,
    );
    expect((await list()).map((row) => row[5])).toEqual(['false', 'false', 'false']);
    // A member publishes its name once it serves, which may be after it was promoted.
    const names = members.map(({ name }) => name).toSorted();
    await vi.waitFor(async () => expect((await list()).map((row) => row[2]).toSorted()).toEqual(names), {
      timeout: 10_000,
      interval: 100,
    });
  }, 90_000);

  test('member replace: run again after each of its steps, it goes on from there', async () => {
    const leader = await cluster.waitForLeader();
    const dead = cluster.running().find((member) => member !== leader)!;
    const [oldId] = (await list()).find((row) => row[2] === dead.name)!;
    dead.expectEnd();
    await dead.end('SIGKILL');
    const others = cluster.running();
    const fresh = await cluster.prepare('m5');
    const replace = (word: string, ...flags: string[]) =>
      ctl('member', 'replace', word, `--peer-urls=${fresh.peerUrl}`, '--wait=1s', ...flags);
    const again = () => replace(dead.name, '--name=m5');
    const patiently = { timeout: 30_000, interval: 200 };
    expect((await replace('mistyped')).stderr).toContain('no member has the name or ID "mistyped"');

    await vi.waitFor(async () => expect((await ctl('member', 'remove', oldId!)).code).toBe(0), patiently);
    expect((await replace('mistyped', '--force')).stderr).toContain('no member has the name or ID');
    expect((await replace(oldId!)).stderr).toContain('give one with --name');
    const waiting = {
      stdout: expect.stringContaining('ETCD_NAME="m5"'),
      stderr: expect.stringContaining('has not caught up yet'),
    };
    expect(await again()).toMatchObject(waiting);
    const [id] = (await list()).find((row) => row[5] === 'true')!;
    expect(await again()).toMatchObject(waiting);

    fresh.start({ initial: cluster.initialCluster([...others, fresh]), state: 'existing' });
    const voters = ['--endpoints', others.map((member) => member.endpoint).join(',')];
    await vi.waitFor(async () => {
      const { stdout } = await ours({ args: [...voters, 'member', 'list'] });
      expect(stdout).toContain(`${id}, started, m5,`);
      expect(await cluster.status(fresh)).not.toBeNull();
    }, patiently);
    // As if the old member had been called m5 too.
    const flags = [`--peer-urls=${fresh.peerUrl}`, '--force'];
    expect(await ours({ args: [...voters, 'member', 'replace', 'm5', ...flags] })).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(`Promoted member ${id}`),
    });
    await vi.waitFor(async () => {
      expect(await again()).toMatchObject({
        code: 0,
        stdout: expect.stringMatching(/^Member .* is done\n$/),
      });
    }, patiently);
    // Not even --force replaces the successor in its turn.
    expect(await replace('m5', '--force')).toMatchObject({
      code: 128,
      stdout: '',
      stderr: expect.stringContaining(`give its ID, ${id}`),
    });
    expect((await replace(oldId!, '--force')).stdout).toMatch(/^Member .* is done\n$/);
    expect((await list()).map((row) => row[5])).toEqual(['false', 'false', 'false']);
  }, 120_000);
});
