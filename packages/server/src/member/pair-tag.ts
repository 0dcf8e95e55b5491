/**
 * Ties a store to its log, by an empty file of the same random name in both folders.
 *
 * A member takes its identity from the log, and indexes and terms of young clusters look alike. So with a
 * wrong `--wal-dir`, it would apply another log's entries to its store, which nothing can undo.
 *
 * A folder without a tag gets that of the other. It may be from an earlier release, or have been moved by
 * hand.
 */
import { type Disk, DiskError } from '@quorate/wal';
import { createEmptyFile, type DataFolder } from '../data-folder/data-folder.ts';
import type { Env } from '../env.ts';

const TAG = /^pair-[0-9a-f]{16}$/;

const tagsIn = (disk: Disk, directory: string): string[] =>
  disk.list(directory).filter((name) => TAG.test(name));

/** Whether both have tags, and share none. */
export function haveDifferentTags(disk: Disk, { walDirectory, storeDirectory }: DataFolder): boolean {
  const [ofLog, ofStore] = [tagsIn(disk, walDirectory), tagsIn(disk, storeDirectory)];
  return ofLog.length > 0 && ofStore.length > 0 && !ofLog.some((tag) => ofStore.includes(tag));
}

/** Before a new log is created, since what it replaces may have been deleted without its tag. */
export function removeTags(disk: Disk, { walDirectory, storeDirectory }: DataFolder): void {
  for (const directory of [walDirectory, storeDirectory]) {
    const tags = tagsIn(disk, directory);
    for (const tag of tags) disk.remove(`${directory}/${tag}`);
    if (tags.length > 0) disk.syncDirectory(directory);
  }
}

/** Call it once log and store have been found to fit. @throws DiskError */
export function addTags(disk: Disk, env: Env, { walDirectory, storeDirectory }: DataFolder): void {
  const directories = [walDirectory, storeDirectory];
  const [found] = directories.flatMap((directory) => tagsIn(disk, directory));
  const tag = found ?? `pair-${Buffer.from(env.randomBytes(8)).toString('hex')}`;
  try {
    for (const directory of directories) createEmptyFile(disk, directory, tag);
  } catch (error) {
    // A member on a full disk has to start, so that it can be made to free some of it.
    if (!(error instanceof DiskError && ['ENOSPC', 'EDQUOT'].includes(error.code))) throw error;
  }
}
