/** Opens a backup for the commands that read it. They never write to it. */

import type { BackupStorage } from '@quorate/server/internal';
import {
  LOCATION_SYNTAX,
  listStream,
  listStreams,
  namingUnreadable,
  parseLocation,
  STREAM_NAME,
  type Stream,
  storageOpener,
} from '@quorate/server/internal';
import { OfflineError } from '../errors.ts';
import { decrypting } from './keys.ts';

export interface BackupSource {
  /** What `--backup-to` was: a directory or `s3://BUCKET/PREFIX`. */
  readonly location: string;
  /** Only streams whose names begin with this are read. Empty: all. */
  readonly stream: string;
  /** The files with the secret keys of an encrypted backup. */
  readonly keyFiles?: readonly string[];
  /** The `AWS_*` variables, for S3. */
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** @throws OfflineError if there is no stream to read */
export async function openSource(
  source: BackupSource,
): Promise<{ storage: BackupStorage; streams: Stream[] }> {
  const location = parseLocation(source.location);
  if (location === null) throw new OfflineError('bad-flags', `a backup is ${LOCATION_SYNTAX}`);
  const open = await storageOpener(location, source.environment);
  const storage = await decrypting(
    namingUnreadable(open(), () => true),
    source.keyFiles ?? [],
  );
  // A busy stream has a million files, so one that is named in full is listed alone.
  const named = STREAM_NAME.test(source.stream) ? await listStream(storage, source.stream) : null;
  if (named !== null && named.snapshots.length > 0) return { storage, streams: [named] };
  const streams = (await listStreams(storage)).filter(({ name }) => name.startsWith(source.stream));
  if (streams.length > 0) return { storage, streams };
  const what = source.stream === '' ? 'backup' : `stream ${source.stream}`;
  throw new OfflineError('not-found', `there is no ${what} in ${source.location}`);
}
