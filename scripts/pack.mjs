// Packs every published package into the given folder, by default out/packages. Needs a build.
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { root, run } from './run.mjs';

const out = resolve(process.argv[2] ?? join(root, 'out', 'packages'));

mkdirSync(out, { recursive: true });
// Files of an earlier version would be installed along with the new ones.
for (const name of readdirSync(out)) if (/^quorate-.*\.tgz$/.test(name)) rmSync(join(out, name));
run('pnpm', [
  '--filter=./packages/*',
  '--filter=./apps/*',
  '--loglevel=error',
  'pack',
  '--pack-destination',
  out,
]);
for (const name of readdirSync(out)) console.log(join(out, name));
