/** Serves `/version` and `/debug/vars`. */
import { etcdApi } from '@quorate/proto';
import type { FastifyInstance } from 'fastify';
import type { ServedMember } from '../../member/views.ts';
import { fdLimit, memoryFigures } from '../metrics/process.ts';

export async function infoRoutes(
  app: FastifyInstance,
  { member }: { readonly member: ServedMember },
): Promise<void> {
  app.get('/version', () => ({
    etcdserver: etcdApi.version,
    etcdcluster: member.clusterVersion ?? 'not_decided',
    storage: etcdApi.storageVersion,
  }));

  // This is the part of Go's expvar output that applies here.
  app.get('/debug/vars', () => ({
    // Arguments may hold passwords, and this page needs no login.
    cmdline: [process.argv0],
    memstats: memoryFigures(),
    file_descriptor_limit: fdLimit() ?? 0,
    'raft.status': {
      id: member.memberId.toString(16),
      term: member.term,
      lead: member.leader.toString(16),
      commit: member.committedIndex,
      applied: member.appliedIndex,
      raftState: member.leader === member.memberId ? 'StateLeader' : 'StateFollower',
    },
  }));
}
