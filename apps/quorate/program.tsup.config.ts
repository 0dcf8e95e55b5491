/**
 * The executable as few files: our packages and their dependencies in pure JavaScript. Finding, reading and
 * compiling some hundred files had been half of a start. What is loaded late (HTTP, peers, YAML) is in chunks
 * of its own.
 */
import { OUT_FOLDER, packageBuild } from '../../tsup.base.ts';
import { BANNER, programPlugin } from './build/program-plugin.ts';

export default {
  ...packageBuild({ entry: [] }),
  entry: {
    main: 'src/main.ts',
    'mvcc/writer-worker': '../../packages/mvcc/src/writer/writer-worker.ts',
    'mvcc/receiver-worker': '../../packages/mvcc/src/snapshot/receiver-worker.ts',
    'server/snapshot-worker': '../../packages/server/src/offline/etcd-format/snapshot-worker.ts',
  },
  sourcemap: false,
  // The bundler's own shaking does; a second one over this much takes minutes.
  treeshake: false,
  removeNodeProtocol: false,
  noExternal: [/./],
  banner: { js: BANNER },
  esbuildPlugins: [programPlugin(`${OUT_FOLDER}/LICENCES.txt`)],
  esbuildOptions: (options: { conditions?: string[] }) => {
    options.conditions = ['@quorate/source'];
  },
};
