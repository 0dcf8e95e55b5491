/**
 * The executable: one CommonJS script per thread, with our packages and their pure JavaScript dependencies.
 * What the main one imports dynamically (HTTP, TLS, YAML) is kept apart, see `src/unsafe/lazy-parts.ts`.
 *
 * tsup cannot produce this layout. It would wrap every module that a dynamic import reaches in a lazy
 * initialiser, which turns its constants and classes into variables that V8 has to load and check.
 */
import { resolve } from 'node:path';
import type { RolldownOptions } from 'rolldown';
import { OUT_FOLDER } from '../../tsup.base.ts';
import { privateNamesPlugin } from './build/private-names.ts';
import { governedPlugin, programPlugin } from './build/program-plugin.ts';

const SCRIPTS = {
  launcher: 'src/launcher.ts',
  main: 'src/main.ts',
  'mvcc/writer-worker': '../../packages/mvcc/src/writer/writer-worker.ts',
  'mvcc/receiver-worker': '../../packages/mvcc/src/snapshot/receiver-worker.ts',
  'server/connection-worker': '../../packages/server/src/threads/connection-worker.ts',
};
const NATIVE = ['@node-rs/crc32', 'koffi'];

const plugin = programPlugin('LICENCES.txt');

// Built apart, or what the scripts share would move into further files.
export default Object.entries(SCRIPTS).map(
  ([name, source]): RolldownOptions => ({
    input: { [name]: source },
    platform: 'node',
    external: name === 'main' ? NATIVE : [...NATIVE, 'lmdb'],
    resolve: { conditionNames: ['@quorate/source', 'node'], alias: { lmdb: resolve('src/lazy-lmdb.ts') } },
    transform: { target: 'node26' },
    // What a script shares with its lazy parts stays in the script.
    preserveEntrySignatures: false,
    plugins: [
      plugin,
      privateNamesPlugin(),
      name === 'mvcc/writer-worker' && governedPlugin(source, { servesClients: false }),
      name === 'server/connection-worker' && governedPlugin(source, { servesClients: true }),
    ],
    output: {
      dir: OUT_FOLDER,
      format: 'cjs',
      // All that a start needs is in the script, where its code cache covers it.
      codeSplitting: name === 'main' && { groups: [{ name, tags: ['$initial'] }] },
      strict: true,
      entryFileNames: '[name].cjs',
      chunkFileNames: '[name].cjs',
      dynamicImportInCjs: false,
      // A `const` is checked for initialisation at each use in unoptimised code.
      topLevelVar: true,
      // The global of this name is a getter, which V8 cannot inline.
      intro: `var { Buffer } = require('node:buffer');`,
      // V8 keeps the source in memory. Names and lines stay, for the sake of stack traces and profiles.
      comments: false,
      minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
    },
  }),
);
