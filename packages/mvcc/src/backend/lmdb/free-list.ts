/** Chooses between a short free list and the full one, which only opening a file can do. */
import { dirname } from 'node:path';
import { freeDiskBytes } from './folder.ts';

/** See `StoreLimits`. Of several threads, the first to open the file decides. */
export interface FreeListOptions {
  readonly freeListEntries?: number;
  readonly freeListBelowBytes?: number;
  readonly freeListDiskCopies?: number;
  readonly freeListDiskBytes?: number;
}

/** The binding's settings for a short list, or null if the file gets the full one. */
export function shortFreeList(path: string, fileBytes: number, options: FreeListOptions): object | null {
  const {
    freeListEntries = 0,
    freeListBelowBytes = Number.POSITIVE_INFINITY,
    freeListDiskCopies = 0,
    freeListDiskBytes = 0,
  } = options;
  if (freeListEntries === 0 || fileBytes >= freeListBelowBytes) return null;
  if ((freeDiskBytes(dirname(path)) ?? 0) < freeListDiskCopies * fileBytes + freeListDiskBytes) return null;
  return { maxFreeSpaceToLoad: freeListEntries };
}
