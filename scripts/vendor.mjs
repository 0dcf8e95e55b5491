// Packs some of our packages, and those that they need, into the folder `vendor` of the current project, and
// prints the files:
//
//     npm install $(node CLONE/scripts/vendor.mjs client)
//
// The project then installs without the clone. Only what these packages need is installed and built.
import { mkdirSync, readdirSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import { root, run } from './run.mjs';
import { manifestOf, withDependencies } from './whole-package.mjs';

const names = process.argv.slice(2);
const known = ['quorate', ...readdirSync(join(root, 'packages'))];
if (names.length === 0 || !names.every((name) => known.includes(name))) {
  console.error(`Name one or more of these packages: ${known.join(', ')}`);
  process.exit(2);
}

const paths = names.map((name) => (name === 'quorate' ? 'apps/quorate' : `packages/${name}`));
run('node', [join(root, 'scripts', 'setup.mjs'), ...paths]);
mkdirSync('vendor', { recursive: true });
const folders = withDependencies(root, paths);
// A filter by name would also select the top project, which is called `quorate` too.
const filters = folders.map((folder) => `--filter=./${relative(root, folder).replaceAll(sep, '/')}`);
run('pnpm', [...filters, '--loglevel=error', 'pack', '--pack-destination', resolve('vendor')]);
// The paths are relative, so that they have no spaces at which the shell would split them.
for (const { name, version } of folders.map(manifestOf))
  console.log(`./vendor/${name.replace('@', '').replace('/', '-')}-${version}.tgz`);
