import { BackendError, type BackendTransaction, type BackendWriter } from '../backend.ts';
import { appendTo, getFrom, scanOf } from './access.ts';
import { Committer } from './commit.ts';
import { backendError, commitError } from './errors.ts';
import type { LmdbFile } from './open.ts';
import type { PageLoader } from './page-loader.ts';
import { repack } from './repack.ts';
import { noteFailedWrite } from './uncommitted-pages.ts';

export function lmdbWriter(
  file: LmdbFile,
  directory: string,
  loader: PageLoader | null = null,
): BackendWriter {
  const { root, tables } = file;
  const committer = new Committer(file);
  const transaction: BackendTransaction = {
    get(table, key) {
      loader?.load(table, key);
      return getFrom(tables[table]!, key);
    },
    scan: (table, range, visit) => scanOf(tables, table, range, visit, loader),
    put: (table, key, value) => void tables[table]!.putSync(key, value),
    append: (table, key, value) => {
      if (appendTo(tables[table]!, key, value)) return;
      throw new BackendError('KEYEXIST', `append to ${table}: the key is not above the last one`);
    },
    remove: (table, key) => tables[table]!.removeSync(key),
    repack: (table, rows) => repack(tables[table]!, rows, (root.getStats() as { pageSize: number }).pageSize),
  };
  return {
    write(work) {
      loader?.refresh();
      try {
        committer.commit(() => work(transaction));
      } catch (error) {
        if (backendError(error).code === 'EIO') noteFailedWrite(directory);
        throw commitError(error, directory);
      }
    },
    close() {
      loader?.close();
      void root.close();
    },
  };
}
