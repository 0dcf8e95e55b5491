import { expect, test } from 'vitest';
import type { Env } from '../env.ts';
import { unstartedMember } from '../membership/members.ts';
import type { RemoteCluster } from '../transport/owner.ts';
import { initialCluster } from './bootstrap.ts';
import { bootstrapCluster, joinCluster } from './join.ts';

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

/** The cluster of `FLAGS`, in which all members have started, with `ownId` for the first. */
function running(ownId?: bigint, hasStarted = true) {
  const { clusterId, memberId, members } = initialCluster('a', MEMBERS, 'token');
  const listed = members.map((member) => {
    const isOwn = member.id === memberId;
    const clientUrls = !isOwn || hasStarted ? ['http://x:2379'] : [];
    return { ...unstartedMember(member), id: isOwn ? (ownId ?? memberId) : member.id, clientUrls };
  });
  return { clusterId, members: listed };
}

/** Answers with the view of the first member that is asked. */
const views = (ofB: RemoteCluster, ofC: RemoteCluster) => async (urls: readonly string[]) =>
  urls[0] === 'http://b:2380' ? ofB : ofC;

const hurried = {
  monotonicMs: () => 0,
  setTimer(_: number, fire: () => void) {
    setImmediate(fire);
    return { cancel() {} };
  },
} as unknown as Env;

test('a member that has lost its data is refused, though the first peer knows of nobody yet', async () => {
  const joining = { ...running(), members: [] };
  await expect(bootstrapCluster(FLAGS, views(joining, running()))).rejects.toThrow(
    'already been bootstrapped',
  );
});

test('a replacement joins, though the first peer still lists its predecessor', async () => {
  const joined = await joinCluster(FLAGS, views(running(), running(7n, false)), hurried, undefined);
  expect(joined.memberId).toBe(7n);
});

test('but no member whose start only the second peer has missed', async () => {
  let calls = 0;
  const fetchCluster = async () => running(7n, calls++ === 0);
  await expect(joinCluster(FLAGS, fetchCluster, hurried, undefined)).rejects.toThrow(
    'already been bootstrapped',
  );
});

test('a member joins though only the last of many peers knows of it', async () => {
  const names = ['b', 'c', 'd', 'e'];
  const listed = [MEMBERS[0]!, ...names.map((name) => ({ name, peerUrls: [`http://${name}:2380`] }))];
  const { clusterId, memberId, members } = initialCluster('a', listed, 'token');
  const fetchCluster = async (urls: readonly string[]) => ({
    clusterId,
    members: urls[0] === 'http://e:2380' ? members.map(unstartedMember) : [],
  });
  const joined = await joinCluster({ ...FLAGS, initialCluster: listed }, fetchCluster, hurried, undefined);
  expect(joined.memberId).toBe(memberId);
});
