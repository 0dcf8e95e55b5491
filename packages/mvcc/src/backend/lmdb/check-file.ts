/** Validates the size of an LMDB file before it is mapped: reading past its end would raise SIGBUS. */
import { closeSync, fstatSync, openSync } from 'node:fs';
import { damageError } from '../backend.ts';
import { PAGE_BYTES, readCurrentMeta } from './pages.ts';
import { allPagesPresent } from './reachable-pages.ts';

/**
 * @param mayBeEmpty as a crash leaves the first file, which LMDB then initialises
 * @throws BackendError with code CORRUPTED, naming the file
 */
export function checkLmdbFile(path: string, { mayBeEmpty = true } = {}): void {
  const fd = openSync(path, 'r');
  try {
    const fileBytes = fstatSync(fd).size;
    if (fileBytes === 0 && mayBeEmpty) return;
    const meta = readCurrentMeta(fd);
    if (meta === null || meta.pageBytes < PAGE_BYTES) throw damageError(`${path} has no valid meta page`);
    const { pageBytes, lastPage, freeListRoot, tablesRoot } = meta;
    const wanted = (lastPage + 1) * pageBytes;
    if (fileBytes >= wanted) return;
    if (!allPagesPresent(fd, pageBytes, [freeListRoot, tablesRoot], Math.floor(fileBytes / pageBytes))) {
      throw damageError(`${path} has ${fileBytes} bytes, its meta page speaks of ${wanted}`);
    }
  } finally {
    closeSync(fd);
  }
}
