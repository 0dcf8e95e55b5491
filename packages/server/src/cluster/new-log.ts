/** The log of a restored member: only a snapshot marker, at the last entry that its store has applied. */
import type { SnapshotInfo } from '@quorate/mvcc';
import { type ConfState, NONE } from '@quorate/raft';
import { type Disk, openWalInline } from '@quorate/wal';
import { completion } from '../errors.ts';
import type { InitialCluster } from './bootstrap.ts';
import { encodeLogMetadata } from './log-metadata.ts';

/** Resolves when the log is durable and closed. @throws DiskError */
export async function writeLog(
  disk: Disk,
  directory: string,
  cluster: InitialCluster,
  conf: ConfState,
  { appliedIndex: index, appliedTerm: term }: SnapshotInfo,
): Promise<void> {
  const { wal } = openWalInline({ directory, metadata: encodeLogMetadata(cluster), disk });
  try {
    const hardState = { term, vote: NONE, commit: index };
    const batch = { entries: [], hardState, snapshotMarker: { index, term, conf }, mustSync: true };
    await completion((done) => wal.append(batch, done));
  } finally {
    await wal.close();
  }
}
