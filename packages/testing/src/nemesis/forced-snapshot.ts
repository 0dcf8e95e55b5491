/** Makes a follower need a snapshot, which the workload alone is too light for. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { services } from '@quorate/proto';
import type { Cluster } from '../cluster/cluster.ts';
import type { ClusterMember } from '../cluster/member.ts';
import { aFollower, type Fault, kill, leaderOrAny } from './fault.ts';

/**
 * Quorate deletes its log in whole files of up to 32 MiB, and keeps 5,000 entries as etcd does, besides up to
 * 2,000 that are not flushed.
 */
const PADDING = [
  { entries: 48, valueBytes: 2 ** 20, concurrent: 1 },
  { entries: 8000, valueBytes: 0, concurrent: 200 },
];
const PADDING_TIMEOUT_MS = 180_000;
/** As Quorate, etcd and etcd 3.4 say it. */
const INSTALLED = /installed a snapshot|applied snapshot|finished applying incoming snapshot/g;

/** Cases 40 and 49: a follower is killed, and again at about the time that its snapshot arrives. */
export const forceSnapshot: Fault = {
  name: 'force-snapshot',
  skipReason: (cluster) => (cluster.members.length < 3 ? 'too few members to lose one' : null),
  async inject(context) {
    const { cluster, random } = context;
    const victim = await aFollower(context);
    await kill(context, victim);
    const before = snapshotsInstalledBy(victim);
    await padLog(cluster, await leaderOrAny(context));
    cluster.restart(victim);
    if (random.chance(0.5)) {
      await sleep(random.between(300, 1500));
      await kill(context, victim);
      cluster.restart(victim);
    }
    // The run waits for the same afterwards, and reports a cluster that does not serve.
    await cluster.healAll().catch(() => {});
    return { fired: snapshotsInstalledBy(victim) > before, detail: victim.name };
  },
};

/**
 * Writes more than a leader keeps for an absent follower. The puts are in a branch that never runs, and stay
 * out of the store and the history.
 */
export async function padLog(cluster: Cluster, through: ClusterMember): Promise<void> {
  const giveUpMs = performance.now() + PADDING_TIMEOUT_MS;
  for (const { entries, valueBytes, concurrent } of PADDING) {
    const failure = [{ requestPut: { key: Buffer.from('padding'), value: Buffer.alloc(valueBytes) } }];
    const write = () => cluster.observer(through).call(services['etcdserverpb.KV'].Txn, { failure }, 5000);
    for (let written = 0; written < entries; await sleep(10)) {
      if (performance.now() > giveUpMs) throw new Error(`the log of ${through.name} does not grow`);
      const results = await Promise.all(Array.from({ length: concurrent }, write));
      written += results.filter(({ ok }) => ok).length;
    }
  }
}

export function snapshotsInstalledBy(member: ClusterMember): number {
  return readFileSync(member.logFile, 'utf8').match(INSTALLED)?.length ?? 0;
}
