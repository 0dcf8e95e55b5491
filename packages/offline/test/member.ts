import { DEFAULT_MEMBER_CONFIG, type MemberConfig, nodeWorld } from '@quorate/server';
import { startMember } from '@quorate/server/testing';

/** Starts the only member of a cluster on the real disk, without its services. */
export async function runMember(config: Partial<MemberConfig>) {
  const member = await startMember(
    {
      ...DEFAULT_MEMBER_CONFIG,
      name: 'm1',
      initialCluster: [{ name: 'm1', peerUrls: ['http://127.0.0.1:2380'] }],
      clientUrls: ['http://127.0.0.1:2379'],
      ...config,
    },
    nodeWorld({ log() {} }),
  );
  return { member, stop: () => member.stop() };
}
