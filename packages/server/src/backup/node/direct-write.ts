/**
 * Writes files that will not be read again soon, past the page cache (`O_DIRECT`). Filling cache pages was
 * half of what a backup cost, and they would push out the store's pages.
 */
import { constants, type FileHandle, open } from 'node:fs/promises';

/** Direct I/O needs addresses, offsets and lengths that are multiples of the device's block. */
const BLOCK_BYTES = 4096;
/** A smaller file is not worth the extra system call. */
const MIN_DIRECT_BYTES = 64 * 1024;
/** Each step takes a turn of the busy event loop, so a typical file needs only one or two. */
const STEP_BYTES = 4 * 1024 * 1024;
const { O_CREAT, O_DIRECT, O_TRUNC, O_WRONLY } = constants;

export class DirectWriter {
  /** Cleared when a file system refuses direct I/O. */
  #isSupported = O_DIRECT !== undefined;
  /** Null while a write uses it. */
  #spare: Uint8Array | null = null;

  /** Creates or replaces a private file, and syncs its data. */
  async write(path: string, bytes: Uint8Array): Promise<void> {
    if (this.#isSupported && bytes.length >= MIN_DIRECT_BYTES) {
      try {
        return await writeSynced(path, O_DIRECT, (file) => this.#writeBlocks(file, bytes));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
        this.#isSupported = false;
      }
    }
    await writeSynced(path, 0, (file) => writeAll(file, bytes));
  }

  async #writeBlocks(file: FileHandle, bytes: Uint8Array): Promise<void> {
    // V8 maps a resizable buffer by itself, so it begins at a page. Otherwise the write fails with EINVAL.
    const blocks = this.#spare ?? new Uint8Array(new ArrayBuffer(STEP_BYTES, { maxByteLength: STEP_BYTES }));
    this.#spare = null;
    for (let at = 0; at < bytes.length; at += STEP_BYTES) {
      const step = bytes.subarray(at, at + STEP_BYTES);
      blocks.set(step);
      await writeAll(file, blocks.subarray(0, Math.ceil(step.length / BLOCK_BYTES) * BLOCK_BYTES));
    }
    this.#spare = blocks;
    await file.truncate(bytes.length);
  }
}

async function writeSynced(path: string, flags: number, write: (file: FileHandle) => Promise<void>) {
  const file = await open(path, O_WRONLY | O_CREAT | O_TRUNC | flags, 0o600);
  try {
    await write(file);
    await file.datasync();
  } finally {
    await file.close();
  }
}

/** `writeFile` would take a turn for every 512 KiB. */
async function writeAll(file: FileHandle, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += (await file.write(bytes, at)).bytesWritten;
}
