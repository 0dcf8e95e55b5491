import { services, MaintainRequest_Task as Task } from '@quorate/proto';
import { expect, it } from 'vitest';
import { PeerError } from '../../src/transport/errors.ts';
import { refusalOf } from '../support/cluster-clients.ts';
import { SecuredCluster } from './secured-cluster.ts';

const { Members, Maintain } = services['quoratepb.Quorate'];

it('Members and Maintain tell of a member that cannot be reached', async () => {
  const cluster = await SecuredCluster.start(3);
  const [other] = cluster.others(cluster.entry);
  const { memberId } = other;
  /** What a client sees when calls to the other member fail with this code, as those of a real network do. */
  const seenWith = async (code: string) => {
    for (const method of ['member-report', 'member-maintain'])
      other.network.onCall(method, (_from, _request, done) => done(new PeerError(code, 'it failed'), null));
    const { members } = await cluster.root(Members, {});
    const { isUp, status } = members.find(({ member }) => member.ID === memberId);
    const refusal = await refusalOf(cluster.root(Maintain, { memberId, task: Task.DEFRAGMENT }));
    return [isUp, status, refusal];
  };
  const lost = [14, 'etcdserver: request timed out, possibly due to connection lost'];
  for (const code of ['PEER_UNREACHABLE', 'PEER_TIMEOUT', 'PEER_METHOD'])
    expect(await seenWith(code)).toEqual([false, undefined, lost]);
});
