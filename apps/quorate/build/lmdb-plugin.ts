/**
 * Bundles lmdb's JavaScript. Loaded from its packages, it would have no share in the script's code cache, and
 * every thread that opens the store would spend time on finding and compiling it.
 */
import { resolve } from 'node:path';
import type { Plugin } from 'rolldown';
import { installedLmdbVersion } from '../src/installed-lmdb.ts';

const LMDB_SOURCES = /\/node_modules\/lmdb\/[^/]+\.js$/;
const NO_MSGPACKR = '\0no-msgpackr';

export function lmdbPlugin(): Plugin {
  const version = JSON.stringify(installedLmdbVersion());
  const helper = JSON.stringify(resolve('src/installed-lmdb.ts'));
  return {
    name: 'quorate-lmdb',
    // The store only holds bytes, so it needs no serialiser.
    resolveId: { filter: { id: /^msgpackr$/ }, handler: () => NO_MSGPACKR },
    load: (id) =>
      id === NO_MSGPACKR ? `export function Encoder() { throw new Error('msgpackr is not bundled'); }` : null,
    transform: {
      filter: { id: LMDB_SOURCES, code: 'import.meta.url' },
      handler: (text) =>
        `import { installedLmdbUrl } from ${helper};\n` +
        `const ownUrl = installedLmdbUrl(${version});\n` +
        text.replaceAll('import.meta.url', 'ownUrl'),
    },
  };
}
