import { expect, test } from 'vitest';
import { initialCluster } from './bootstrap.ts';
import { bootstrapCluster } from './join.ts';
import { unstartedMember } from './members.ts';

const MEMBERS = ['a', 'b', 'c'].map((name) => ({ name, peerUrls: [`http://${name}:2380`] }));
const FLAGS = { name: 'a', initialCluster: MEMBERS, initialClusterToken: 'token' };

/** A restored cluster has the member ids that follow from its flags, but another cluster id. */
function restoredWith(token: string) {
  const { clusterId, members } = initialCluster('b', MEMBERS, token);
  return async () => ({ clusterId: clusterId + 1n, members: members.map(unstartedMember) });
}

test('a member of a restored cluster does not start with an empty folder', async () => {
  await expect(bootstrapCluster(FLAGS, restoredWith('token'))).rejects.toThrow(
    'belongs to a running cluster that began with other data or members',
  );
});

test('a cluster that does not list the member is no obstacle', async () => {
  expect(await bootstrapCluster(FLAGS, restoredWith('old'))).toEqual(initialCluster('a', MEMBERS, 'token'));
});

test('a member that was added to a running cluster does not begin one of its own', async () => {
  const { clusterId, members } = initialCluster('b', MEMBERS.slice(1), 'token');
  const started = members.map((member) => ({ ...unstartedMember(member), clientUrls: ['http://x:2379'] }));
  const added = unstartedMember({ id: 7n, peerUrls: ['http://a:2380'] });
  await expect(
    bootstrapCluster(FLAGS, async () => ({ clusterId, members: [...started, added] })),
  ).rejects.toThrow('--initial-cluster-state=existing');
});
