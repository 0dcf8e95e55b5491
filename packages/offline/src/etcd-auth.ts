/** Tells from the files of a stopped etcd how far its users and roles had got. */
import { AlarmMember } from '@quorate/proto';
import { Bucket } from '@quorate/server/internal';
import { translateEntry } from './etcd-format/etcd-entries.ts';
import { type EtcdFolder, newestFolder, withEtcdFolder } from './etcd-source.ts';

export interface LastAuth {
  readonly authEnabled: boolean;
  readonly authRevision: bigint;
  /** Whether the log has a later change, which etcd may have acknowledged. */
  readonly hasLaterChange: boolean;
  /** The member ids of the database's alarms, and of those that the rest of the log names. */
  readonly alarmIds: readonly bigint[];
}

/** @param folders those of a majority of the voters @throws OfflineError */
export async function readLastAuth(folders: readonly EtcdFolder[]): Promise<LastAuth> {
  return withEtcdFolder(await newestFolder(folders, false), ({ file, authEnabled }, log) => {
    const revision = file.bucket(Bucket.auth)?.get(Buffer.from('authRevision'));
    const alarms = file.bucket(Bucket.alarm)?.entries() ?? [];
    const alarmIds = Array.from(alarms, ({ key }) => AlarmMember.decode(key).memberID);
    let hasLaterChange = false;
    for (const { data } of log.entries.filter(({ type }) => type === 0)) {
      const entry = translateEntry(data);
      if (entry.kind === 'unknown' || entry.kind === 'auth-enable') hasLaterChange = true;
      else if (entry.kind === 'operation' && entry.operation.kind === 'alarm')
        alarmIds.push(entry.operation.memberId);
    }
    const authRevision = revision ? Buffer.from(revision).readBigUInt64BE() : 1n;
    return { authEnabled, authRevision, hasLaterChange, alarmIds };
  });
}
