/** No start makes an empty or a second cluster of one that has data, in virtual time. */
import { describe, expect, test } from 'vitest';
import type { Member } from '../../src/member/member.ts';
import { SimCluster } from '../support/sim-cluster.ts';

const ALL = ['a', 'b', 'c'];
const FORCE = { forceNewCluster: true };

async function withData(): Promise<SimCluster> {
  const cluster = new SimCluster(1, ALL);
  await cluster.bootstrap();
  await cluster.put(await cluster.leader(), 'k', 'precious');
  await cluster.pass(6000);
  return cluster;
}

/** All stop, and the first two lose their disks. */
async function afterLoss(): Promise<SimCluster> {
  const cluster = await withData();
  for (const name of ALL) cluster.crash(name);
  for (const name of 'ab') cluster.addHost(name);
  return cluster;
}

const leaders = (cluster: SimCluster) => cluster.running.filter(({ leader }) => leader !== 0n);
const causeOf = async (cluster: SimCluster, member: Member) => (await cluster.until(member.stopped))?.message;

describe('a new cluster', () => {
  test.each([true, false])(
    'waits for its last member, also over a restart (pre-vote: %s)',
    async (preVote) => {
      const cluster = new SimCluster(1, ALL, { preVote });
      for (const name of 'ab') await cluster.start(name);
      await cluster.pass(5000);
      cluster.crash('a');
      await cluster.start('a', ['a']);
      await cluster.pass(12_000);
      expect(leaders(cluster)).toEqual([]);
      expect(
        cluster.env.logged.findLast(({ message }) => message.includes('all initial members')),
      ).toMatchObject({
        fields: { missing: ['http://c:2380'] },
      });
      await cluster.start('c');
      await cluster.put(await cluster.leader(), 'k', 'v');
    },
  );

  test('forms with fewer if the flag says so, but never with a minority', async () => {
    const cluster = new SimCluster(1, ALL);
    await cluster.start('a', ALL, { initialClusterMinMembers: 1 });
    await cluster.pass(3000);
    expect(cluster.env.logged.filter(({ message }) => message.includes('has formed'))).toEqual([]);
    await cluster.start('b');
    await cluster.put(await cluster.leader(), 'k', 'v');
    expect(await cluster.get(await cluster.start('c'), 'k')).toBe('v');
  });

  test('forms if only its first member is told that it is new', async () => {
    const cluster = new SimCluster(1, ALL);
    await cluster.start('a');
    for (const name of 'bc') await cluster.start(name, ALL, { initialClusterState: 'existing' });
    await cluster.put(await cluster.leader(), 'k', 'v');
  });

  /** The others see `c`, which loses power before it has an answer from them. */
  async function crashedAtBirth(): Promise<SimCluster> {
    const cluster = new SimCluster(1, ALL);
    const c = await cluster.start('c');
    c.network.call = () => {};
    for (const name of 'ab') await cluster.start(name);
    await cluster.put(await cluster.leader(), 'k', 'v');
    await cluster.pass(500);
    expect(c.leader).toBe(0n);
    for (const name of ALL) cluster.crash(name);
    return cluster;
  }

  test('takes back a member that crashed as it formed, on the word of one other', async () => {
    const cluster = await crashedAtBirth();
    for (const name of 'ca') await cluster.start(name);
    await cluster.leader();
    expect(await cluster.get(cluster.member('c'), 'k')).toBe('v');
  });

  test('but not that member with another folder, which might vote a second time', async () => {
    const cluster = await crashedAtBirth();
    cluster.addHost('c');
    await cluster.start('a');
    expect(await causeOf(cluster, await cluster.start('c'))).toContain('has already been bootstrapped');
  });
});

describe('two of three members that have lost their disks', () => {
  test.each(['new', 'existing'] as const)(
    'form no cluster, and end when the third returns (the second is %s)',
    async (initialClusterState) => {
      const cluster = await afterLoss();
      const empty = [await cluster.start('a'), await cluster.start('b', ALL, { initialClusterState })];
      await cluster.pass(10_000);
      expect(leaders(cluster)).toEqual([]);
      const survivor = await cluster.start('c');
      for (const member of empty)
        expect(await causeOf(cluster, member)).toContain('check --data-dir and the mount');
      await cluster.pass(5000);
      expect([survivor.ended, survivor.leader]).toEqual([false, 0n]);
      expect(Buffer.from(survivor.store.get(Buffer.from('k'))!.value).toString()).toBe('precious');
    },
  );

  test('cannot be forced, and do not keep the third from being forced', async () => {
    const cluster = await afterLoss();
    for (const name of 'ab') await cluster.start(name);
    cluster.crash('a');
    await expect(cluster.start('a', ALL, FORCE)).rejects.toThrow('this folder holds no data');
    expect(await cluster.get(await cluster.start('c', ALL, FORCE), 'k')).toBe('precious');
  });
});

describe('--force-new-cluster', () => {
  test.each([['a'], ['ab']])('is refused while a quorum answers (down: %s)', async (down) => {
    const cluster = await withData();
    cluster.crash('a');
    await cluster.put(await cluster.leader(), 'k', 'acknowledged');
    if (down === 'ab') cluster.crash('b');
    await expect(cluster.start('a', ALL, FORCE)).rejects.toThrow(/--force-new-cluster is refused.*c:2380/);
    const again = await cluster.start('a');
    await cluster.leader();
    expect(again.members()).toHaveLength(3);
    expect(await cluster.get(again, 'k')).toBe('acknowledged');
  });

  test('acts once, and again only after a start without it', async () => {
    const cluster = await withData();
    for (const name of ALL) cluster.crash(name);
    await cluster.add(await cluster.start('a', ALL, FORCE), 'd');
    await cluster.start('d', ['a', 'd'], { initialClusterState: 'existing' });
    await cluster.put(await cluster.leader(), 'k', 'v');
    cluster.crash('d');
    const sizes = [];
    for (const forceNewCluster of [true, true, false, true]) {
      cluster.crash('a');
      sizes.push((await cluster.start('a', ALL, { forceNewCluster })).members().length);
    }
    expect(sizes).toEqual([2, 2, 2, 1]);
  });
});

test('a cluster of one is not started as a member of three, unless it has had others', async () => {
  const cluster = new SimCluster(1, ALL);
  await cluster.start('a', ['a']);
  cluster.crash('a');
  await expect(cluster.start('a', ALL)).rejects.toThrow(
    'holds a cluster of one, but --initial-cluster names 3',
  );
  const alone = await cluster.start('a', ['a']);
  await cluster.remove(alone, await cluster.add(alone, 'b', true));
  cluster.crash('a');
  await cluster.put(await cluster.start('a', ALL), 'k', 'v');
});
