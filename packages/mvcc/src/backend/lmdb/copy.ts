import { copyBytes, EMPTY } from '../../bytes.ts';
import { TABLE_NAMES } from '../../format/tables.ts';
import { BackendError } from '../backend.ts';
import { deferWithExitLock, withExitLock } from '../exit-lock.ts';
import { appendTo } from './access.ts';
import type { LmdbFile } from './open.ts';
import type { PageLoader } from './page-loader.ts';

/** Limits for one slice of the copy. */
const COPY_ROWS = 2_000;
const COPY_BYTES = 1 << 20;

/**
 * Copies a read snapshot row by row, in slices. LMDB's own copy cannot be cancelled and would block closing.
 * @param loader that of `from`, which is closed with it
 * @param done called when both files are closed
 * @returns a function that cancels the copy
 */
export function copyFile(
  from: LmdbFile,
  loader: PageLoader | null,
  to: LmdbFile,
  done: (error: unknown) => void,
): () => void {
  const transaction = from.root.useReadTransaction();
  let cancelled = false;
  let table = 0;
  let after: Uint8Array | null = null;
  const end = (error: unknown): void => {
    transaction.done();
    loader?.close();
    Promise.all([from.root.close(), to.root.close()]).then(
      () => withExitLock(() => done(error)),
      (failure: unknown) => withExitLock(() => done(error ?? failure)),
    );
  };
  /** Copies the next rows of the current table. Returns whether the table is complete. */
  const copyRows = (): boolean => {
    let rows = COPY_ROWS;
    let bytes = COPY_BYTES;
    const name = TABLE_NAMES[table]!;
    const range = { start: after ?? undefined, exclusiveStart: after !== null, transaction };
    loader?.refresh();
    const passed = loader?.beginScan(name, after ?? EMPTY);
    for (const { key, value } of from.tables[name]!.getRange(range as never)) {
      const own = copyBytes(key);
      if (!appendTo(to.tables[name]!, own, copyBytes(value))) {
        throw new BackendError('CORRUPTED', `table ${name} is out of order`);
      }
      passed?.(own);
      bytes -= key.length + value.length;
      if (--rows > 0 && bytes > 0) continue;
      after = own;
      return false;
    }
    return true;
  };
  const slice = (): void => {
    try {
      if (cancelled) throw new BackendError('CANCELLED', 'the copy was given up');
      if (to.root.transactionSync(copyRows)) {
        table++;
        after = null;
      }
    } catch (error) {
      end(error);
      return;
    }
    if (table === TABLE_NAMES.length) end(null);
    else deferWithExitLock(slice);
  };
  deferWithExitLock(slice);
  return () => {
    cancelled = true;
  };
}
