/**
 * Preallocates LMDB's lock file. LMDB would create it sparse and map it, so a full disk would raise SIGBUS on
 * the first write instead of ENOSPC. LMDB accepts a larger file and uses the room for more readers.
 */
import { appendFileSync, statSync } from 'node:fs';
import { removeFile } from './folder.ts';

/** LMDB extends a shorter file before it uses it. */
const MIN_BYTES = 8_272;
const LOCK_FILE_BYTES = 12 << 10;

/**
 * Never opens a file that may be in use: closing it would drop the locks that LMDB holds in this process.
 * Throws I/O errors such as ENOSPC.
 */
export function reserveLockFile(path: string): void {
  const bytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  if (bytes >= MIN_BYTES) return;
  try {
    appendFileSync(path, new Uint8Array(LOCK_FILE_BYTES - bytes), { mode: 0o600 });
  } catch (error) {
    removeFile(path);
    throw error;
  }
}
