import * as lmdb from 'lmdb';

/**
 * Takes a file's tables out of the binding's registry, which it never reads or clears. It goes by file name,
 * and each of our generations has a new one, so a thread would keep about 100 kB for each defragmentation.
 */
export function unregister(path: string): void {
  const { allDbs } = lmdb as { allDbs?: Map<string, { readonly path: string }> };
  allDbs?.forEach((table, name) => {
    if (table.path === path) allDbs.delete(name);
  });
}
