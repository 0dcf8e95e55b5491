/**
 * The intent file, which makes snapshot installation crash-safe. The store and the log cannot be replaced
 * atomically, so the order is: write the intent, replace the store, restart the log, remove the intent.
 *
 * If start-up finds an intent and the store is at its index but the log is not, it restarts the log. In every
 * other case it just removes the file. Without an intent, a store that is ahead of its log must have been
 * copied from elsewhere, and is refused (case 25).
 */
import type { Disk } from '@quorate/wal';
import { writeAtomically } from '../data-folder/data-folder.ts';

export interface InstallIntent {
  readonly index: number;
  readonly term: number;
}

const NAME = 'installing-snapshot';

/** Durable when it returns. */
export function writeIntent(disk: Disk, directory: string, intent: InstallIntent): void {
  writeAtomically(disk, directory, NAME, Buffer.from(JSON.stringify(intent)));
}

/** Returns null if there is none. The file is written atomically, so an unreadable one throws. */
export function readIntent(disk: Disk, directory: string): InstallIntent | null {
  const path = `${directory}/${NAME}`;
  if (!disk.exists(path)) return null;
  const file = disk.open(path, 'read');
  try {
    const { index, term } = JSON.parse(Buffer.from(file.read(0, file.size())).toString('utf8'));
    if (!Number.isSafeInteger(index) || !Number.isSafeInteger(term)) throw new Error(`${path} is damaged`);
    return { index, term };
  } finally {
    file.close();
  }
}

export function clearIntent(disk: Disk, directory: string): void {
  const path = `${directory}/${NAME}`;
  if (!disk.exists(path)) return;
  disk.remove(path);
  disk.syncDirectory(directory);
}
