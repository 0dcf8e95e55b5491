/**
 * Adjusts the executable's bundle in three ways.
 *
 * - *Workers* are located relative to `import.meta.url`, as in `./writer-worker.js`. The bundle merges all
 *   packages into one folder, so each package's workers get a subfolder: `mvcc/writer-worker.cjs`.
 * - *Native packages* stay external.
 * - *Licences* of the bundled packages are written to a file next to the bundle.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Options } from 'tsup';

type Plugin = NonNullable<Options['esbuildPlugins']>[number];

const PACKAGE = /\/packages\/([^/]+)\/src\//;
const NATIVE = /^(lmdb|@node-rs\/crc32|koffi)$/;

export function programPlugin(licencesFile: string): Plugin {
  return {
    name: 'quorate-program',
    setup(build) {
      build.initialOptions.metafile = true;
      build.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const text = readFileSync(path, 'utf8');
        if (!text.includes('import.meta.url')) return undefined;
        const folder = PACKAGE.exec(path)?.[1] ?? '.';
        const url = `require('node:url').pathToFileURL(__dirname + '/${folder}/index.cjs').href`;
        const contents = text.replaceAll('import.meta.url', url).replaceAll('-worker.js', '-worker.cjs');
        return { contents, loader: 'ts' };
      });
      build.onResolve({ filter: NATIVE }, ({ path }) => ({ path, external: true }));
      build.onEnd(({ metafile }) => {
        if (metafile !== undefined) writeFileSync(licencesFile, licences(Object.keys(metafile.inputs)));
      });
    },
  };
}

/** @param inputs all files of the bundle */
function licences(inputs: readonly string[]): string {
  const folders = new Set<string>();
  for (const path of inputs) {
    const folder = /^(.*\/node_modules\/(?:@[^/]+\/)?[^/]+)\//.exec(path)?.[1];
    if (folder !== undefined) folders.add(folder);
  }
  const texts = new Map<string, string>();
  for (const folder of folders) {
    const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
      name: string;
      version: string;
      license?: string;
    };
    const file = readdirSync(folder).find((each) => /^(licen[cs]e|copying)/i.test(each));
    const text = file === undefined ? `Licence: ${license}\n` : readFileSync(join(folder, file), 'utf8');
    texts.set(`${name} ${version}`, text);
  }
  return [...texts]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([title, text]) => `${title}\n${'='.repeat(title.length)}\n\n${text.trim()}\n`)
    .join('\n\n');
}
