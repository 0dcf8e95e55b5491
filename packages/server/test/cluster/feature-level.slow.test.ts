/** Members agree on a feature level through the log, and keep out releases that are too old for it. */
import { expect, test } from 'vitest';
import { FEATURE_LEVEL, withLevel } from '../../src/membership/features.ts';
import { SimCluster } from '../support/sim-cluster.ts';

const NAMES = ['a', 'b', 'c'];
const levels = (cluster: SimCluster) => cluster.running.map(({ featureLevel }) => featureLevel);

/** A member that holds the level offers level 0. */
async function withOneHolding(): Promise<SimCluster> {
  const cluster = new SimCluster(1, NAMES);
  for (const name of NAMES) await cluster.start(name, NAMES, { holdFeatureLevel: name === 'c' });
  await cluster.eventually(() => cluster.running.every(({ clusterVersion }) => clusterVersion === '3.7.0'));
  return cluster;
}

async function restart(cluster: SimCluster, name: string, holdFeatureLevel = false): Promise<void> {
  await cluster.until(cluster.member(name).stop());
  await cluster.start(name, NAMES, { holdFeatureLevel });
}

test('a feature is refused until every member offers its level, also while one is away', async () => {
  const cluster = await withOneHolding();
  await cluster.until(cluster.member('c').stop());
  await cluster.pass(12_000);
  expect(levels(cluster)).toEqual([0, 0]);
  expect(cluster.member('a').hasFeature('member-keys')).toBe(false);
  const registration = {
    kind: 'member-key',
    memberId: 1n,
    key: 'k',
    by: 1n,
    byKey: 'k',
    signature: 's',
  } as const;
  await expect(cluster.propose(cluster.member('a'), registration)).rejects.toMatchObject({
    code: 'NOT_CAPABLE',
  });

  await cluster.start('c');
  await cluster.eventually(() => levels(cluster).every((level) => level === FEATURE_LEVEL));
  expect(cluster.member('a').hasFeature('member-keys')).toBe(true);
  await cluster.propose(cluster.member('a'), registration);
  expect(cluster.member('a').clusterVersion).toBe('3.7.0');
});

test('the level outlasts restarts and a late proposal, and a member that would hold it afterwards is refused', async () => {
  const cluster = new SimCluster(2, NAMES);
  await cluster.bootstrap();
  await cluster.eventually(() => levels(cluster).every((level) => level === FEATURE_LEVEL));
  await cluster.propose(await cluster.leader(), { kind: 'cluster-version', version: '3.7.0' });
  await expect(restart(cluster, 'a', true)).rejects.toThrow('comes too late');
  await cluster.start('a');
  for (const name of NAMES) await restart(cluster, name);
  await cluster.pass(6_000);
  expect(levels(cluster)).toEqual(NAMES.map(() => FEATURE_LEVEL));
});

test('a release that is too old for its own data says so, at once and at every start', async () => {
  const cluster = new SimCluster(3, ['a']);
  await cluster.bootstrap();
  const member = cluster.member('a');
  const newer = { kind: 'cluster-version', version: withLevel('3.7.0', FEATURE_LEVEL + 1) } as const;
  await cluster.propose(member, newer).catch(() => {});
  const reason = `level ${FEATURE_LEVEL} is too old for this cluster, which has level ${FEATURE_LEVEL + 1}`;
  expect((await cluster.until(member.stopped))?.message).toContain(reason);
  await expect(cluster.start('a')).rejects.toThrow(reason);
});
