/**
 * Checks that a file's handles in this process share one environment of LMDB.
 *
 * The binding opens a file once just to see whether the process has it open already, and takes a failure for
 * a no. It then resets the table of readers, so the writer reuses pages that they still read.
 */
import { threadId } from 'node:worker_threads';
import { BackendError, NOT_SHARED } from '../backend.ts';

/** The binding has these without typings. Its locks belong to an environment, and not to the file. */
interface Handle {
  tryLock(name: Uint8Array): boolean;
  unlock(name: Uint8Array): boolean;
  close(): Promise<void>;
}

/** @param openAgain makes a second handle, which gets the environment that all others get */
export function checkShared(path: string, root: object, openAgain: () => object): void {
  const [first, second] = [root, openAgain()] as [Handle, Handle];
  const name = Buffer.from(`thread-${threadId}`);
  first.tryLock(name);
  const isShared = !second.tryLock(name);
  first.unlock(name);
  void second.close();
  if (isShared) return;
  const message = `${path}: LMDB failed to open it, and does not say why: check "ulimit -n" and the disk`;
  throw new BackendError(NOT_SHARED, message, { path });
}
