/**
 * Where a stream has its last gap or damaged file. It is kept in the spool, because a listing does not show
 * damage, and the member may restart before it has taken the snapshot that makes up for it.
 */
import type { BackupStorage } from './storage.ts';

const FILE = 'broken-index';

/** 0 if nothing was saved for this stream. */
export async function loadBrokenIndex(spool: BackupStorage, stream: string): Promise<number> {
  const [, name, index] = (await spool.get(FILE))?.toString().match(/^(\S+) (\d+)$/) ?? [];
  return name === stream ? Number(index) : 0;
}

export function saveBrokenIndex(spool: BackupStorage, stream: string, index: number): Promise<void> {
  return spool.put(FILE, Buffer.from(`${stream} ${index}`));
}
