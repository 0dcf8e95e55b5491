// Packs every published package into the given folder, by default out/packages. Needs a build.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const out = resolve(process.argv[2] ?? join(root, 'out', 'packages'));

mkdirSync(out, { recursive: true });
// Files of an earlier version would be installed along with the new ones.
for (const name of readdirSync(out)) if (/^quorate-.*\.tgz$/.test(name)) rmSync(join(out, name));
const filters = ['./packages/*', './apps/*'].flatMap((pattern) => ['--filter', pattern]);
execFileSync(join(root, 'node_modules', '.bin', 'pnpm'), [...filters, 'pack', '--pack-destination', out], {
  cwd: root,
  stdio: ['ignore', 'ignore', 'inherit'],
});
for (const name of readdirSync(out)) console.log(join(out, name));
