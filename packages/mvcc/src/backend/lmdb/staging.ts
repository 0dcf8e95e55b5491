/** A file that is bulk loaded beside the one in use. It counts for nothing until it is sealed. */
import { dirname } from 'node:path';
import type { StagingDatabase } from '../backend.ts';
import { fileError } from './errors.ts';
import { discardFiles, removeFile, removeFiles, syncPath } from './folder.ts';
import { type FileOptions, openFile } from './open.ts';
import { LmdbReader } from './reader.ts';
import { WriteBehind } from './write-behind.ts';
import { lmdbWriter } from './writer.ts';

export function createStaging(path: string, options: FileOptions): StagingDatabase {
  const directory = dirname(path);
  removeFiles(path);
  const opened = openFile(path, options, true);
  const reader = new LmdbReader(opened);
  const writer = lmdbWriter(opened, directory);
  let syncs: WriteBehind | null = null;
  let closed: Promise<void> | null = null;
  const close = (): Promise<void> => {
    if (closed !== null) return closed;
    // Ends the reader's transaction, whose timer would otherwise fire on a closed file.
    reader.refresh();
    closed = opened.root.close();
    syncs?.close();
    return closed;
  };
  const seal = async (): Promise<void> => {
    syncs?.wait();
    await close();
    syncPath(path);
    syncPath(directory);
    removeFile(`${path}-lock`);
  };
  return {
    reader,
    writer: {
      write(work) {
        writer.write((transaction) => {
          syncs ??= new WriteBehind(path);
          work(transaction);
          syncs.wait();
        });
        syncs?.start();
      },
      close: () => void close(),
    },
    seal: (done) =>
      void seal()
        .then(
          () => null,
          (error) => fileError(error, path),
        )
        .then(done),
    discard: () => {
      void close();
      discardFiles(path);
    },
  };
}
