/** Starts a simulated cluster late in its life, so that its counters outgrow 31 or 32 bits during the run. */
import { buildStore } from '@quorate/mvcc';
import { EMPTY_CONF, NONE } from '@quorate/raft';
import {
  encodeLogMetadata,
  initialCluster,
  unstartedMember,
  writeInitialMembers,
} from '@quorate/server/testing';
import { openWalInline } from '@quorate/wal';
import type { Machine } from './machine.ts';
import type { Age } from './plan.ts';

/** Gives a machine the store and the log that a restore would leave. */
export async function restoreAt({ config, backend, disk }: Machine, { index, term }: Age): Promise<void> {
  const cluster = initialCluster(config.name, config.initialCluster, config.token);
  const conf = { ...EMPTY_CONF, voters: cluster.members.map(({ id }) => id) };
  const builder = buildStore({ storage: { backend }, afterPoll: queueMicrotask });
  writeInitialMembers(builder, cluster.members.map(unstartedMember), conf);
  const info = { appliedIndex: index, appliedTerm: term, revision: 1, compactRevision: -1 };
  await finished((done) => builder.finish(info, done));

  const metadata = encodeLogMetadata(cluster);
  const { wal } = openWalInline({ directory: '/data/wal', metadata, disk, schedule: queueMicrotask });
  const hardState = { term, vote: NONE, commit: index };
  const batch = { entries: [], hardState, snapshotMarker: { index, term, conf }, mustSync: true };
  await finished((done) => wal.append(batch, done));
  await wal.close();
}

function finished(start: (done: (error: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => start((error) => (error === null ? resolve() : reject(error))));
}
