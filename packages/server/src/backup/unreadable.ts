/**
 * When to look for a way around a file that the storage fails to read, as around a damaged one. The file may
 * be intact, so that way must lose nothing.
 */
import { BackupFileError } from './format.ts';
import type { BackupStorage } from './storage.ts';

/** A network mount reports an outage by the same code as a bad sector, so a running member is patient. */
const MIN_ATTEMPTS = 3;
const MIN_FAILING_MS = 30_000;

export class UnreadableFileError extends BackupFileError {
  constructor(path: string, cause: Error) {
    super(path, cause.message);
    this.message = `the storage does not deliver ${path} at present: ${cause.message}`;
  }
}

/** Whether the storage has failed to deliver the file, which may pass. A wrong checksum does not. */
export function isUndelivered(error: BackupFileError): boolean {
  return error.isMissing || error instanceof UnreadableFileError;
}

/**
 * Turns a read that fails with EIO into an `UnreadableFileError`.
 * @param isCutOff is asked first
 */
export function namingUnreadable(
  storage: BackupStorage,
  isCutOff: (path: string) => boolean,
  onRead: (path: string) => void = () => {},
): BackupStorage {
  return {
    put: (path, bytes) => storage.put(path, bytes),
    list: (stream, names) => storage.list(stream, names),
    remove: (path) => storage.remove(path),
    async get(path) {
      try {
        const file = await storage.get(path);
        onRead(path);
        return file;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EIO' || !isCutOff(path)) throw error;
        throw new UnreadableFileError(path, error as Error);
      }
    },
  };
}

/** For a caller that tries again. Giving up on a file in an outage costs it one snapshot. */
export function namingLastinglyUnreadable(storage: BackupStorage, monotonicMs: () => number): BackupStorage {
  const failing = new Map<string, { readonly sinceMs: number; attempts: number }>();
  const isCutOff = (path: string): boolean => {
    const failures = failing.get(path) ?? { sinceMs: monotonicMs(), attempts: 0 };
    failing.set(path, failures);
    return ++failures.attempts >= MIN_ATTEMPTS && monotonicMs() - failures.sinceMs >= MIN_FAILING_MS;
  };
  return namingUnreadable(storage, isCutOff, (path) => failing.delete(path));
}
