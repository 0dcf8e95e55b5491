/** Connects the backup to this machine. A member loads this module only if it has `--backup-to`. */
import { Backup } from '../backup/backup.ts';
import type { BackupLocation } from '../backup/location.ts';
import type { BackupStorage } from '../backup/storage.ts';
import type { BackupConfig } from '../config/backup.ts';
import type { Environment } from '../config/environment.ts';
import { SPOOL_FOLDER } from '../member/data-folder.ts';
import type { Member } from '../member/member.ts';
import { DirectoryStorage } from './directory-storage.ts';
import { hasRoomForCopy } from './disk-space.ts';
import { S3Storage } from './s3-storage.ts';

/** @throws ConfigError */
export function openStorage(
  location: BackupLocation,
  environment: Environment,
  signal?: AbortSignal,
): BackupStorage {
  if (location.kind === 'directory') return new DirectoryStorage(location.path);
  return new S3Storage(location.bucket, location.prefix, environment, signal);
}

/** @throws ConfigError */
export function startBackup(member: Member, config: BackupConfig): Backup {
  return new Backup(member, {
    policy: config,
    openStorage: (signal) => openStorage(config.location, process.env, signal),
    spool: new DirectoryStorage(`${member.config.dataDirectory}/${SPOOL_FOLDER}`),
    hasRoomForCopy: () => hasRoomForCopy(member),
  });
}
