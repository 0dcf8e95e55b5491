/** A copy of a stopped member's data folder, with its log and its identity. */
import { copyFile, open, readdir, realpath } from 'node:fs/promises';
import { sep } from 'node:path';
import { checkStoreFolder } from '@quorate/mvcc';
import {
  dataDirectoryOf,
  decodeLogMetadata,
  isLogMetadata,
  readIntent,
  walDirectoryOf,
  writeFormat,
  writeIntent,
} from '@quorate/server/internal';
import { nodeDisk, readWalMetadata } from '@quorate/wal';
import { OfflineError } from './errors.ts';
import { lockFolder } from './files.ts';
import { fillFolder, type NewFolder } from './new-folder.ts';

/**
 * @throws OfflineError: `in-use` while a server has the source, `bad-target` if the target is not empty;
 *   BackendError if the store is damaged
 */
export async function copyFolder(source: NewFolder, target: NewFolder): Promise<void> {
  const locked = lockFolder(source.dataDirectory, { keepFormat: true });
  try {
    // A wrong folder for the log must fail now, and not when the copy is needed.
    clusterIdOf(source);
    await fillFolder(target, async ({ directory, storeDirectory, walDirectory }) => {
      await copyDurably(locked.storeDirectory, storeDirectory);
      checkStoreFolder(storeDirectory);
      await copyDurably(source.walDirectory ?? locked.walDirectory, walDirectory);
      // Without it, a store that a snapshot has put ahead of the log would be refused.
      const intent = readIntent(nodeDisk, locked.directory);
      if (intent !== null) writeIntent(nodeDisk, directory, intent);
      writeFormat(nodeDisk, directory, locked.foundFormat);
    });
  } finally {
    locked.release();
  }
}

/** Works on a running member, too. @throws OfflineError if there is no log */
export function clusterIdOf({ dataDirectory, walDirectory }: NewFolder): bigint {
  const directory = walDirectoryOf(dataDirectoryOf(dataDirectory), walDirectory);
  const metadata = readWalMetadata(directory);
  if (metadata === null || !isLogMetadata(metadata))
    throw new OfflineError('not-found', `there is no log in ${directory}`);
  return decodeLogMetadata(metadata).clusterId;
}

async function copyDurably(from: string, to: string): Promise<void> {
  nodeDisk.makeDirectory(to);
  if ((await realpath(to)).startsWith((await realpath(from)) + sep))
    throw new OfflineError('bad-target', `${from} cannot be copied into itself`);
  for (const entry of await readdir(from, { withFileTypes: true })) {
    const [source, target] = [`${from}/${entry.name}`, `${to}/${entry.name}`];
    if (entry.isDirectory()) await copyDurably(source, target);
    else {
      await copyFile(source, target);
      const file = await open(target, 'r+');
      await file.sync().finally(() => file.close());
    }
  }
  nodeDisk.syncDirectory(to);
}
