/** The changes of membership that a setup makes. Each may be repeated after an attempt that got no answer. */
import { type Client, ClientError } from '@quorate/client';
import { services } from '@quorate/proto';
import type { Admission } from './protocol.ts';

const { MemberAdd, MemberPromote, MemberRemove, MemberUpdate } = services['etcdserverpb.Cluster'];

/** Swallows the error that says that a step has been done before. */
export const unless =
  (code: ClientError['code']) =>
  (error: unknown): void => {
    if (!(error instanceof ClientError && error.code === code)) throw error;
  };

/** No member that has started may have this peer URL. */
export async function admitLearner(
  client: Client,
  name: string,
  peerUrl: string,
): Promise<Omit<Admission, 'authorities'>> {
  const isAtUrl = ({ peerUrls }: { readonly peerUrls: readonly string[] }): boolean =>
    peerUrls.includes(peerUrl);
  const earlier = (await client.cluster.memberList()).members.find(isAtUrl);
  const memberId =
    earlier?.id ??
    (await client.call(MemberAdd, { peerURLs: [peerUrl], isLearner: true }, 'write')).member!.ID;
  const { members } = await client.cluster.memberList();
  const initialCluster = members.flatMap(({ id, name: known, peerUrls }) =>
    peerUrls.map((url) => `${id === memberId ? name : known || id.toString(16)}=${url}`),
  );
  return {
    memberId: memberId.toString(16),
    endpoints: members.flatMap(({ isLearner, clientUrls }) => (isLearner ? [] : clientUrls)),
    flags: { 'initial-cluster': initialCluster.join(), 'initial-cluster-state': 'existing' },
  };
}

/** The leader refuses until the learner has caught up. */
export async function promoteLearner(client: Client, id: bigint): Promise<void> {
  await client.call(MemberPromote, { ID: id }, 'write').catch(unless('MEMBER_NOT_LEARNER'));
}

/** Changes the URLs of the member that the client talks to. */
export async function updatePeerUrls(client: Client, peerUrls: readonly string[]): Promise<void> {
  const { header } = await client.cluster.memberList();
  await client.call(MemberUpdate, { ID: header.memberId, peerURLs: peerUrls }, 'write');
}

/** The leader refuses if the others would have no quorum. */
export async function removeMember(client: Client, id: bigint): Promise<void> {
  await client.call(MemberRemove, { ID: id }, 'write').catch(unless('MEMBER_NOT_FOUND'));
}
