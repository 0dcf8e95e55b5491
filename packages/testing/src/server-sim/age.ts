/** Starts a simulated cluster late in its life, so that its counters outgrow 31 or 32 bits during the run. */
import { buildStore } from '@quorate/mvcc';
import { EMPTY_CONF } from '@quorate/raft';
import {
  completion,
  initialCluster,
  unstartedMember,
  writeInitialMembers,
  writeLog,
} from '@quorate/server/testing';
import type { Machine } from './machine.ts';
import type { Age } from './plan.ts';

/** Gives a machine the store and the log that a restore would leave. */
export async function restoreAt({ config, backend, disk }: Machine, { index, term }: Age): Promise<void> {
  const cluster = initialCluster(config.name, config.initialCluster, config.token);
  const conf = { ...EMPTY_CONF, voters: cluster.members.map(({ id }) => id) };
  const builder = buildStore({ storage: { backend }, afterPoll: queueMicrotask });
  writeInitialMembers(builder, cluster.members.map(unstartedMember), conf);
  const info = { appliedIndex: index, appliedTerm: term, revision: 1, compactRevision: -1 };
  await completion((done) => builder.finish(info, done));
  await writeLog(disk, '/data/wal', cluster, conf, info);
}
