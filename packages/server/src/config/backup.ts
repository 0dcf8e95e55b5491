/** The `--backup-*` flags. */
import { type BackupLocation, LOCATION_SYNTAX, parseLocation } from './backup-location.ts';
import { ConfigError } from './errors.ts';
import type { Settings } from './settings.ts';

export interface BackupConfig extends BackupPolicy {
  readonly location: BackupLocation;
  /** As the flag gave it. */
  readonly locationText: string;
  /** The public keys that files are encrypted to. Without any, they are not encrypted. */
  readonly recipients: readonly string[];
  /** How much log the member keeps for the backup while the storage is unavailable. */
  readonly maxBacklogBytes: number;
}

const MIN_SNAPSHOT_INTERVAL_MS = 1_000;

/** Returns null if backups are off. @throws ConfigError */
export function backupConfig(settings: Settings): BackupConfig | null {
  const text = settings.string('backup-to');
  if (text === '') return null;
  const location = parseLocation(text);
  // The value is not repeated, because a URL may contain a password.
  if (location === null) throw new ConfigError(`--backup-to must be ${LOCATION_SYNTAX}`);
  const snapshotIntervalMs = settings.number('backup-snapshot-interval');
  if (snapshotIntervalMs < MIN_SNAPSHOT_INTERVAL_MS) {
    throw new ConfigError('--backup-snapshot-interval must be at least 1s');
  }
  const retentionMs = settings.number('backup-retention');
  if (retentionMs < 0) throw new ConfigError('--backup-retention must not be negative');
  const recipients = settings.strings('backup-encrypt-to');
  // The value is not repeated, because it may be the secret key.
  if (!recipients.every((key) => /^age1[0-9a-z]{58}$/.test(key)))
    throw new ConfigError(
      '--backup-encrypt-to takes public keys as `quoratectl backup keygen` or age-keygen prints them: age1 and 58 more characters',
    );
  return {
    location,
    locationText: text,
    recipients,
    snapshotIntervalMs,
    retentionMs: retentionMs || Number.POSITIVE_INFINITY,
    retentionBytes: settings.number('backup-retention-bytes') || Number.POSITIVE_INFINITY,
    maxBacklogBytes: settings.number('backup-max-backlog-bytes'),
  };
}

export interface BackupPolicy {
  readonly snapshotIntervalMs: number;
  /** How far back a restore must be able to reach. Infinity: forever. */
  readonly retentionMs: number;
  /** Size above which a stream's oldest history is deleted early. Infinity: no limit. */
  readonly retentionBytes: number;
}
