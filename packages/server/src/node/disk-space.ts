import { statfsSync } from 'node:fs';
import type { Member } from '../member/member.ts';

/** For what is written while the copy is made. */
const RESERVE_BYTES = 256 * 1024 * 1024;
/** The same for a copy that was asked for, perhaps because the disk is nearly full. */
const COPY_MARGIN = 1.25;

/**
 * Whether background work may write a copy of the store to the data folder. A full disk ends the member, so
 * there must be room for two copies: a defragmentation and a backup can run at the same time.
 */
export function hasRoomForCopy(member: Member): boolean {
  return (freeBytes(member) ?? 0) >= 2 * member.store.sizes().inUseBytes + RESERVE_BYTES;
}

/** Whether a copy of the store would fill the disk. Even what an operator asks for must not do that. */
export function wouldCopyFillDisk(member: Member): boolean {
  return (freeBytes(member) ?? Number.POSITIVE_INFINITY) < member.store.sizes().inUseBytes * COPY_MARGIN;
}

/** Null if the file system does not say. */
function freeBytes({ config }: Member): number | null {
  try {
    const { bavail, bsize } = statfsSync(config.dataDirectory);
    return bavail * bsize;
  } catch {
    return null;
  }
}
