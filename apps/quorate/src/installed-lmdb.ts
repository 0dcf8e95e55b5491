/** The executable bundles lmdb's JavaScript (`../build/lmdb-plugin.ts`), but loads the installed addon. */
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';

const load = createRequire(import.meta.url);

export function installedLmdbVersion(): string {
  return (load(join(dirname(load.resolve('lmdb')), '../package.json')) as { version: string }).version;
}

/**
 * The URL from which the bundled code looks for its addon: that of the installed package's entry.
 * @throws Error if another version is installed. The two halves share memory, so a mismatch could harm data.
 */
export function installedLmdbUrl(bundledVersion: string): string {
  const version = installedLmdbVersion();
  if (version !== bundledVersion)
    throw new Error(`quorate needs lmdb ${bundledVersion}, but ${version} is installed`);
  return pathToFileURL(load.resolve('lmdb')).href;
}
