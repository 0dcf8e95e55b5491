/** The scripts that install and publish, with what they do for Windows as far as Linux can show it. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

const ROOT = new URL('../..', import.meta.url).pathname;

/** A folder with a copy of the scripts, and these files. */
function scriptsWith(files: Record<string, string>) {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'quorate scripts-'));
  cpSync(join(ROOT, 'scripts'), join(folder.path, 'scripts'), { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder.path, name)), { recursive: true });
    writeFileSync(join(folder.path, name), text, { mode: 0o755 });
  }
  return folder;
}

const node = (cwd: string, ...words: string[]) =>
  spawnSync(process.execPath, words, { cwd, env: { PATH: process.env.PATH }, encoding: 'utf8' });

test.each(['deploy/make-root.sh', 'packages/ctl/bin/quoratectl.mjs'])(
  '%s keeps its line ends where git is set to write CRLF',
  (path) => {
    const words = ['-c', 'core.autocrlf=true', 'cat-file', '--filters', `:${path}`];
    expect(execFileSync('git', words, { cwd: ROOT, encoding: 'utf8' })).toMatch(/^#![^\r]+$/);
  },
);

test.each([0, 3])('`prepare` keeps the batch file that runs it, when the set-up ends with %i', (status) => {
  using folder = scriptsWith({
    'node_modules/.package-lock.json': '{}',
    'node_modules/.bin/node.cmd': 'from npm',
    'scripts/setup.mjs': `import * as fs from 'node:fs';
      fs.mkdirSync('node_modules/.bin', { recursive: true });
      fs.writeFileSync('node_modules/.bin/node.cmd', 'from pnpm');
      process.exit(${status});`,
  });
  expect(node(folder.path, 'scripts/prepare.mjs')).toMatchObject({ status, stderr: '' });
  expect(readFileSync(join(folder.path, 'node_modules/.bin/node.cmd'), 'utf8')).toBe('from npm');
});

test('on Windows, `pack-all` starts pnpm through a shell', () => {
  // The stand-in for cmd.exe prints the command line that it is given.
  using folder = scriptsWith({ 'cmd.exe': '#!/bin/sh\necho "$@"' });
  const windows = `Object.defineProperty(process, 'platform', { value: 'win32' });
    process.env.comspec = './cmd.exe';
    await import('./scripts/pack.mjs');`;
  expect(node(folder.path, '--input-type=module', '-e', windows)).toMatchObject({
    status: 0,
    stderr: expect.stringContaining(`"--pack-destination" "${folder.path}/out/packages"`),
  });
});

test.each([
  ['config.json', 0, ''],
  ['waiting.md', 1, expect.stringContaining('Changesets are waiting')],
])('the check before publishing, with %s among the changesets', (name, status, stderr) => {
  using folder = scriptsWith({ [`.changeset/${name}`]: '' });
  expect(node(folder.path, 'scripts/version.mjs', '--check')).toMatchObject({ status, stderr });
});
