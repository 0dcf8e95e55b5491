import { randomUUID } from 'node:crypto';
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { nodeDisk } from '@quorate/wal';

/** The ending of the files that a crash can leave unfinished. */
export const UNFINISHED = '.unfinished';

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
