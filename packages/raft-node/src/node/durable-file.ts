import { randomUUID } from 'node:crypto';
import { open, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { nodeDisk } from '@quorate/wal';

/** The ending of the files that a crash can leave unfinished. */
export const UNFINISHED = '.unfinished';

/**
 * Deletes what crashes have left of earlier attempts to write `path`. A file that has changed since this
 * process began may be one that somebody is still writing.
 */
export async function removeUnfinished(path: string): Promise<void> {
  const pattern = new RegExp(
    `^${RegExp.escape(basename(path))}\\.[\\da-f-]{36}${RegExp.escape(UNFINISHED)}$`,
  );
  for (const name of await readdir(dirname(path))) {
    const file = join(dirname(path), name);
    if (pattern.test(name) && (await stat(file)).mtimeMs < performance.timeOrigin) await rm(file);
  }
}

/** Creates or replaces a file. After a crash it is whole, or as it was before. */
export async function writeDurably(
  path: string,
  content: string | AsyncIterable<Uint8Array>,
  signal?: AbortSignal,
): Promise<void> {
  const unfinished = `${path}.${randomUUID()}${UNFINISHED}`;
  try {
    await using file = await open(unfinished, 'wx', 0o600);
    await writeFile(file, content, { signal });
    await file.datasync();
    await rename(unfinished, path);
  } catch (error) {
    await rm(unfinished, { force: true });
    throw error;
  }
  nodeDisk.syncDirectory(dirname(path));
}
