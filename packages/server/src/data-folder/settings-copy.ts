/**
 * A copy of the cluster's settings in the data folder. Only `quorate config print` reads it, which can open
 * neither the store of a running member nor a connection to a stopped one.
 */
import { readFileSync } from 'node:fs';
import type { Disk } from '@quorate/wal';
import { writeAtomically } from './data-folder.ts';

const FILE = 'settings.json';

/** @throws DiskError */
export function writeSettingsCopy(
  disk: Disk,
  directory: string,
  settings: ReadonlyMap<string, string>,
): void {
  if (settings.size === 0 && !disk.exists(`${directory}/${FILE}`)) return;
  writeAtomically(disk, directory, FILE, Buffer.from(`${JSON.stringify(Object.fromEntries(settings))}\n`));
}

/** It is empty on a machine that has no such folder, or to a user who may not read it. */
export function readSettingsCopy(directory: string): ReadonlyMap<string, string> {
  try {
    return new Map(Object.entries(JSON.parse(readFileSync(`${directory}/${FILE}`, 'utf8'))));
  } catch {
    return new Map();
  }
}
