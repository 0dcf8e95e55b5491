/**
 * backup: makes a data folder that a member can start from with --force-new-cluster.
 *
 * The files of a stopped member are copied. Those of a running one change while they are read, so it is asked
 * for a snapshot, which is then restored.
 */
import { mkdir } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { FlagValues } from '../args/flags.ts';
import { globalFlags } from '../args/globals.ts';
import { type OfflineApi, offline } from '../commands/offline.ts';
import { save } from '../commands/snapshot.ts';
import { Context } from '../context.ts';
import { callErrorText } from '../exit.ts';
import { failure } from './errors.ts';
import { credentialsOf, endpointsOf, option, type Session } from './session.ts';

const PEER_URL = 'http://localhost:2380';

interface Folders {
  readonly dataDirectory: string;
  readonly walDirectory: string | null;
}

export async function backup(session: Session): Promise<void> {
  const { flags, io } = session;
  const source = { dataDirectory: flags.string('data-dir'), walDirectory: flags.string('wal-dir') || null };
  const target = {
    dataDirectory: flags.string('backup-dir'),
    walDirectory: flags.string('backup-wal-dir') || null,
  };
  if (source.dataDirectory === '' || target.dataDirectory === '')
    throw failure('--data-dir and --backup-dir are required');
  await offline(async (api) => {
    try {
      await api.copyFolder(source, target);
    } catch (error) {
      if (!(error instanceof api.OfflineError) || error.code !== 'in-use') throw error;
      await backUpRunning(session, api, api.clusterIdOf(source), target);
    }
  });
  io.stderr(`backed up ${source.dataDirectory} to ${target.dataDirectory}\n`);
}

async function backUpRunning(
  session: Session,
  api: OfflineApi,
  clusterId: bigint,
  target: Folders,
): Promise<void> {
  const [endpoint = ''] = await endpointsOf(session);
  const given = Object.entries({
    endpoints: endpoint,
    user: await credentialsOf(session),
    cacert: option(session, 'ca-file'),
    cert: option(session, 'cert-file'),
    key: option(session, 'key-file'),
  }).filter(([, value]) => value !== '');
  const context = new Context({ ...session.io, stdout() {} }, new FlagValues(globalFlags, new Map(given)));
  // Beside the target: the system's temporary folder may be too small.
  const prefix = `${resolve(target.dataDirectory)}.snapshot-`;
  await mkdir(dirname(prefix), { recursive: true, mode: 0o700 });
  await api.withScratchFolder(prefix, async (scratch) => {
    try {
      const { header } = await (await context.client()).cluster.memberList();
      if (header.clusterId !== clusterId) throw new Error('it belongs to another cluster');
      const file = join(scratch, 'db');
      await save(context, { args: [file], separator: null, flags: session.flags });
      await api.restoreSnapshot({
        ...target,
        snapshotPath: file,
        name: 'default',
        peerUrls: [PEER_URL],
        initialCluster: api.parseInitialCluster(`default=${PEER_URL}`),
        // The token makes the ids differ from those of the source.
        initialClusterToken: crypto.randomUUID(),
        skipHashCheck: false,
      });
    } catch (error) {
      throw failure(
        `the member is running, and a backup through ${endpoint} failed: ${callErrorText(error)}`,
      );
    } finally {
      context.close();
    }
  });
}
