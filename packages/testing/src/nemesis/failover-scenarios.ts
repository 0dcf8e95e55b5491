/** The faults that `failover.ts` measures on a cluster of three. */
import type { Cluster } from '../cluster/cluster.ts';
import type { ClusterMember } from '../cluster/member.ts';

export interface Scenario {
  readonly name: string;
  readonly times: number;
  /** Injects the fault. Returns the members that clients can still reach and a function that undoes it. */
  inject(cluster: Cluster): Promise<{
    readonly reachable: readonly ClusterMember[];
    readonly recover: () => Promise<void>;
  }>;
}

async function killing(cluster: Cluster, victim: ClusterMember) {
  await victim.end('SIGKILL');
  return {
    reachable: cluster.members.filter((member) => member !== victim),
    recover: async () => cluster.restart(victim),
  };
}

export const SCENARIOS: readonly Scenario[] = [
  {
    name: 'leader killed',
    times: 20,
    inject: async (cluster) => killing(cluster, await cluster.waitForLeader()),
  },
  {
    name: 'follower killed',
    times: 5,
    inject: async (cluster) => {
      const leader = await cluster.waitForLeader();
      return killing(cluster, cluster.members.find((member) => member !== leader)!);
    },
  },
  {
    name: 'leader cut off from the others',
    times: 5,
    inject: async (cluster) => {
      const leader = await cluster.waitForLeader();
      const others = cluster.others(leader);
      cluster.mesh.cut([leader.name], others);
      cluster.mesh.cut(others, [leader.name]);
      return {
        reachable: cluster.members.filter((member) => member !== leader),
        recover: async () => cluster.mesh.healAll(),
      };
    },
  },
  {
    name: 'leader paused for good',
    times: 5,
    inject: async (cluster) => {
      const leader = await cluster.waitForLeader();
      leader.pause();
      return {
        reachable: cluster.members.filter((member) => member !== leader),
        recover: async () => leader.continue(),
      };
    },
  },
  {
    name: 'all killed and started again',
    times: 5,
    inject: async (cluster) => {
      await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));
      for (const member of cluster.members) cluster.restart(member);
      return { reachable: cluster.members, recover: async () => {} };
    },
  },
];
