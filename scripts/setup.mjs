// Brings a fresh clone to a state where everything runs: installs, generates, builds; does nothing when
// nothing changed.
//
// Runs under whatever Node (>= 18) the machine has; everything after it runs under the pinned Node in
// node_modules. Stamps in node_modules/.quorate tell what was done: one over the manifests (install), one
// over the sources (build), and one over the build and the commit (assembly).
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { assembleWholePackage } from './whole-package.mjs';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const bin = join(root, 'node_modules', '.bin');
const stamps = join(root, 'node_modules', '.quorate');
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

const groups = ['packages', 'apps', 'examples'];
const projects = groups
  .filter((group) => existsSync(join(root, group)))
  .flatMap((group) => readdirSync(join(root, group)).map((name) => join(group, name)))
  .concat(['benchmarks'])
  .filter((path) => existsSync(join(root, path, 'package.json')));

/** Files below `path`, without what is generated or installed. */
function* filesBelow(path) {
  for (const item of readdirSync(join(root, path), { withFileTypes: true })) {
    if (['node_modules', 'dist', 'gen', 'test', 'bench', '.turbo'].includes(item.name)) continue;
    const child = join(path, item.name);
    if (item.isDirectory()) yield* filesBelow(child);
    else if (!item.name.endsWith('.test.ts') && !item.name.endsWith('.md')) yield child;
  }
}

function digest(paths, of) {
  const hash = createHash('sha256');
  for (const path of paths) hash.update(path).update('\0').update(of(path)).update('\0');
  return hash.digest('hex');
}

function unlessDone(name, fingerprint, extraCheck, work) {
  const stamp = join(stamps, name);
  const current = fingerprint();
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === current && extraCheck()) return;
  work();
  mkdirSync(stamps, { recursive: true });
  writeFileSync(stamp, fingerprint());
}

/** Runs a command with its output on standard error, so that standard output stays the program's own. */
function run(command, args) {
  const env = { ...process.env, PATH: `${bin}:${process.env.PATH}` };
  const { status, error } = spawnSync(command, args, { cwd: root, env, stdio: ['ignore', 2, 2] });
  if (error) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

/**
 * The lockfile lists bcrypt's addon only for Linux with glibc. On other systems, npm fetches the one of the
 * locked version. A failure does not stop the set-up, since only passwords need it.
 */
function addBcryptAddon() {
  const require = createRequire(join(root, 'packages', 'server', 'package.json'));
  const { name, version } = require('@node-rs/bcrypt/package.json');
  try {
    require(name);
  } catch {
    const prefix = join(stamps, 'bcrypt');
    const args = ['install', '--prefix', prefix, '--ignore-scripts', '--no-audit', `${name}@${version}`];
    const { status } = spawnSync('npm', args, { stdio: ['ignore', 2, 2] });
    const scope = join('node_modules', '@node-rs');
    const addons = status === 0 ? readdirSync(join(prefix, scope)).filter((each) => each !== 'bcrypt') : [];
    for (const addon of addons)
      cpSync(join(prefix, scope, addon), join(root, scope, addon), { recursive: true });
    if (addons.length === 0) console.error(`${name} has no addon here, so passwords will not work.`);
  }
}

/** pnpm does not link the package `quorate`, because the top manifest has the same name. */
function linkServer() {
  rmSync(join(root, 'node_modules', 'quorate'), { force: true });
  symlinkSync(join('..', 'apps', 'quorate'), join(root, 'node_modules', 'quorate'), 'junction');
  const script = `#!/bin/sh
bin=$(dirname "$(readlink -f "$0")")
PATH=$bin:$PATH exec "$bin/../../apps/quorate/bin/quorate.mjs" "$@"
`;
  writeFileSync(join(bin, 'quorate'), script, { mode: 0o755 });
}

const contents = (path) => readFileSync(join(root, path));
const sizeAndTime = (path) => {
  const { size, mtimeMs } = statSync(join(root, path));
  return `${size}:${mtimeMs}`;
};

const manifests = ['package.json', 'pnpm-lock.yaml', 'pnpm-workspace.yaml'].concat(
  projects.map((path) => join(path, 'package.json')),
);
unlessDone(
  'installed',
  () => digest(manifests, contents),
  () => ['turbo', 'quorate'].every((command) => existsSync(join(bin, command))),
  () => {
    // pnpm leaves out optional addons that do not suit the running Node, but the pinned one will load them.
    const forPinnedNode = `--config.node-version=${manifest.devDependencies.node}`;
    run('npx', [
      '-y',
      `pnpm@${manifest.devDependencies.pnpm}`,
      'install',
      '--frozen-lockfile',
      forPinnedNode,
    ]);
    addBcryptAddon();
    linkServer();
  },
);

const { globalDependencies } = JSON.parse(contents('turbo.json'));
const built = projects.filter((path) => existsSync(join(root, path, 'tsup.config.ts')));
unlessDone(
  'built',
  () =>
    digest(
      [...built.flatMap((path) => [...filesBelow(path)]), ...globalDependencies, 'pnpm-lock.yaml'],
      sizeAndTime,
    ),
  () => built.every((path) => existsSync(join(root, path, 'dist'))),
  () =>
    run(join(bin, 'turbo'), [
      '--skip-infer',
      'run',
      'generate',
      'build',
      '--output-logs=errors-only',
      '--no-update-notifier',
    ]),
);

// The commit is noted after the build, so that a new commit alone does not cause one.
const head = spawnSync('git', ['rev-parse', '--short=8', 'HEAD'], { cwd: root, encoding: 'utf8' });
const commit = head.status === 0 && existsSync(join(root, '.git')) ? head.stdout : '';
unlessDone(
  'assembled',
  () => `${commit}${sizeAndTime(join('node_modules', '.quorate', 'built'))}`,
  () => existsSync(join(root, 'dist')),
  () => {
    for (const program of commit === '' ? [] : ['apps/quorate', 'packages/ctl'])
      writeFileSync(join(root, program, 'dist', 'COMMIT'), commit);
    assembleWholePackage(root);
  },
);
