// Builds the manual as a web site into `out/site`. Arguments go to `vitepress build`, such as `--base
// /quorate/` for a site below that path. Only this script installs the generator.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, run } from './run.mjs';

const { pnpm } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).devDependencies;
const cwd = join(root, 'site');
run('npx', ['-y', `pnpm@${pnpm}`, 'install', '--frozen-lockfile'], { cwd });
run('node', ['node_modules/vitepress/bin/vitepress.js', 'build', ...process.argv.slice(2)], { cwd });
