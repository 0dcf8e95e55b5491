/**
 * Removes what an unfinished commit has added to the end of the store's file.
 *
 * That commit may have ended with an I/O error. If the first write of a block fails, ext4 on Linux 6.18 goes
 * on counting the block as unwritten for as long as its page is cached. The next commit would use the same
 * pages, sync them without an error, and find zeros there after a reboot.
 */
import { closeSync, fdatasyncSync, fstatSync, ftruncateSync, openSync, readSync, writeSync } from 'node:fs';
import { readMetas } from './pages.ts';

/** The file must not be in use. One with a damaged meta page is left as it is. */
export function cutUncommittedPages(path: string): void {
  const fd = openSync(path, 'r+');
  try {
    const [first, second] = readMetas(fd);
    if (first === null || second === null || first.pageBytes !== second.pageBytes) return;
    const usedBytes = (Math.max(first.lastPage, second.lastPage) + 1) * first.pageBytes;
    if (fstatSync(fd).size <= usedBytes) return;
    // After a failed write, the disk may hold a newer meta page than the cache, which needs those pages.
    const metas = new Uint8Array(2 * first.pageBytes);
    writeSync(fd, metas, 0, readSync(fd, metas, 0, metas.length, 0), 0);
    fdatasyncSync(fd);
    ftruncateSync(fd, usedBytes);
  } finally {
    closeSync(fd);
  }
}
