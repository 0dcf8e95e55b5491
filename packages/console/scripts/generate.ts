/**
 * Builds the page into `src/gen/files.ts`. As a module, its files go wherever the code goes: into a packed
 * package, an install from git, or the bundled executable.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build, defaultClientConditions, type Rolldown } from 'vite';

const folder = join(import.meta.dirname, '..');

const { output } = (await build({
  configFile: false,
  root: join(folder, 'page'),
  base: './',
  logLevel: 'warn',
  resolve: { conditions: ['@quorate/source', ...defaultClientConditions] },
  // protobufjs's `long` tries WebAssembly and does without it, but Firefox would report the attempt.
  define: { WebAssembly: 'undefined' },
  build: {
    write: false,
    // The first releases that have `Uint8Array.fromBase64` and `RegExp.escape`, which the client needs.
    target: ['chrome140', 'firefox134', 'safari18.2'],
    // The Content-Security-Policy allows no `data:` URL.
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    license: { fileName: 'licences.txt' },
    reportCompressedSize: false,
  },
})) as Rolldown.RolldownOutput;

const lines = output.map((file) => {
  const gzipped = gzipSync(file.type === 'chunk' ? file.code : file.source, { level: 9 });
  console.log(`${(gzipped.length / 1000).toFixed(1).padStart(6)} kB gzipped  ${file.fileName}`);
  return `  ['${file.fileName}', '${gzipped.toString('base64')}'],\n`;
});
mkdirSync(join(folder, 'src/gen'), { recursive: true });
writeFileSync(
  join(folder, 'src/gen/files.ts'),
  `// Written by scripts/generate.ts: the files of the page, gzipped and in base64.
export const FILES: ReadonlyMap<string, string> = new Map([\n${lines.join('')}]);\n`,
);
