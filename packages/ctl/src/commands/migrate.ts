/**
 * migrate from-etcd: the data folder of an etcd server becomes one of ours. The source is read, never
 * changed.
 */
import type { Run } from '../command.ts';
import { badArgs } from '../exit.ts';
import { clusterPlan, etcdFoldersOf, filling } from './offline.ts';
import { logNewMember, targetOf } from './snapshot.ts';

export const fromEtcd: Run = async (context, line) => {
  if (line.args.length > 0) throw badArgs('migrate from-etcd takes no arguments');
  if (line.flags.list('etcd-data-dir').length === 0) throw badArgs('--etcd-data-dir is required');
  const etcdFolders = etcdFoldersOf(line);
  const target = targetOf(line);
  const migrated = await filling(context, 'Migrating', async (api, onProgress) =>
    api.migrateFromEtcd({
      onProgress,
      ...target,
      ...clusterPlan(api, line),
      etcdFolders,
      assumeNewest: line.flags.bool('assume-newest'),
    }),
  );
  const { replayedEntries, unconfirmedEntries } = migrated;
  const unconfirmed =
    unconfirmedEntries === 0 ? '' : `, ${unconfirmedEntries} of them not marked as committed`;
  const replayed =
    replayedEntries === 0 ? '' : ` (${replayedEntries} entries replayed from its log${unconfirmed})`;
  logNewMember(context, `migrated ${migrated.source} to ${target.dataDirectory}${replayed}`, migrated);
};
