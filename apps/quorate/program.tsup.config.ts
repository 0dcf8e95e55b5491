/**
 * The executable: one CommonJS script per thread, with our packages and their pure JavaScript dependencies.
 * Dynamically imported modules (HTTP, TLS, YAML) are in the same script, and run when first imported.
 */
import { OUT_FOLDER, packageBuild } from '../../tsup.base.ts';
import { programPlugin } from './build/program-plugin.ts';

export default {
  ...packageBuild({ entry: [] }),
  entry: {
    launcher: 'src/launcher.ts',
    main: 'src/main.ts',
    'mvcc/writer-worker': '../../packages/mvcc/src/writer/writer-worker.ts',
    'mvcc/receiver-worker': '../../packages/mvcc/src/snapshot/receiver-worker.ts',
    'server/connection-worker': '../../packages/server/src/threads/connection-worker.ts',
    'server/snapshot-worker': '../../packages/server/src/offline/etcd-format/snapshot-worker.ts',
  },
  format: 'cjs',
  splitting: false,
  // V8 keeps the source in memory. Names are not shortened, for the sake of stack traces and profiles.
  minifyWhitespace: true,
  // The global of this name is a getter, which V8 cannot inline.
  banner: { js: `'use strict';const { Buffer } = require('node:buffer');` },
  sourcemap: false,
  // The bundler's own shaking does; a second one over this much takes minutes.
  treeshake: false,
  removeNodeProtocol: false,
  noExternal: [/./],
  esbuildPlugins: [programPlugin(`${OUT_FOLDER}/LICENCES.txt`)],
  esbuildOptions: (options: { conditions?: string[]; lineLimit?: number; legalComments?: string }) => {
    options.conditions = ['@quorate/source'];
    options.lineLimit = 200;
    options.legalComments = 'none';
  },
};
