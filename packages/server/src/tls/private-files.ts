/** Writes the files of a setup folder so that a crash leaves none of them half written. */
import { closeSync, fsyncSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';

/** Writes a private file whole or not at all. */
export function replaceFile(path: string, text: string): void {
  const next = `${path}.next`;
  // The mode applies only to a new file.
  rmSync(next, { force: true });
  writeFileSync(next, text, { mode: 0o600, flush: true });
  renameSync(next, path);
}

/** Makes the replacements in a folder survive a power cut. */
export function syncFolder(path: string): void {
  const descriptor = openSync(path, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
