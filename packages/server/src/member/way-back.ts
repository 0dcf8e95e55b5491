/**
 * `--hold-feature-level` promises that the earlier release can run again. A start that cannot keep it fails.
 */
import type { Disk } from '@quorate/wal';
import { DATA_FORMAT, type DataFolder, DataFolderError } from '../data-folder/data-folder.ts';
import { PREVIOUS_LEVEL } from '../membership/features.ts';

/** Call it before the log and the store are opened. @throws DataFolderError */
export function checkNoConversion(disk: Disk, { directory, storeDirectory, foundFormat }: DataFolder): void {
  if (foundFormat === DATA_FORMAT || !disk.exists(storeDirectory)) return;
  throw new DataFolderError(
    'no-way-back',
    `--hold-feature-level cannot keep the way back open: ${directory} has data format ${foundFormat}, and this ` +
      `release would convert it to format ${DATA_FORMAT}, which the earlier one cannot read. The data is unchanged. ` +
      'Save a snapshot or a copy of the folder, and start once without that flag',
  );
}

/** @throws DataFolderError */
export function checkLevelIsHeld(clusterLevel: number): void {
  if (clusterLevel <= PREVIOUS_LEVEL) return;
  throw new DataFolderError(
    'no-way-back',
    `--hold-feature-level comes too late: the cluster has feature level ${clusterLevel} already, and the earlier ` +
      'release cannot run in it. Start without that flag. To go back, restore a snapshot with the earlier release',
  );
}
