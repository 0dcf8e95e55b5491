/**
 * `npx NAME` downloads and runs whatever package has that name, unless the project has such a command. So no
 * document may show it before the install that brings ours.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';

const ROOT = new URL('../..', import.meta.url).pathname;

const INSTALL = /\b(?:npm (?:install|i)|pnpm add) ([^\n#`]+)/g;
const EVERYTHING = /git\+\S+|out\/packages\/\*\.tgz|(?<=^| )quorate(?![\w/.-])/;
const COMMAND_LINE = /@quorate\/ctl\b|vendor\.mjs.* ctl\b/;
/** What an install must name to bring each of our commands. */
const BROUGHT_BY = {
  quorate: [EVERYTHING],
  ctl: [EVERYTHING, COMMAND_LINE],
  quoratectl: [EVERYTHING, COMMAND_LINE],
};

function unsafeSteps(text: string): string[] {
  return [...text.matchAll(/\b(npx|bunx|npm exec|pnpm dlx) ((?:-\S* )*)(quoratectl|quorate|ctl)\b/g)]
    .filter(({ 1: runner, 2: flags, 3: command, index }) => {
      // This one downloads the package even if the project has the command.
      if (runner === 'pnpm dlx') return true;
      if (flags.includes('--no ')) return false;
      const installs = [...text.slice(0, index).matchAll(INSTALL)].map(([, what]) => what);
      return !installs.some((what) => BROUGHT_BY[command].some((pattern) => pattern.test(what)));
    })
    .map(([step]) => step);
}

test.each([
  ['npx ctl get k\nnpm install quorate', ['npx ctl']],
  ['npm install @quorate/client\nnpx quorate dev\nnpx -y ctl get k', ['npx quorate', 'npx -y ctl']],
  ['npm install $(node quorate/scripts/vendor.mjs client)\nnpx ctl get k', ['npx ctl']],
  ['npm install @quorate/ctl\nnpx ctl get k\nnpx quorate dev', ['npx quorate']],
  ['npm install quorate\npnpm dlx ctl get k', ['pnpm dlx ctl']],
  ['npm install --save-dev $(node CLONE/scripts/vendor.mjs quorate)\nnpx quorate dev\nnpx ctl get k', []],
  ['npx --no ctl get k', []],
])('the unsafe steps of %j', (text, steps) => {
  expect(unsafeSteps(text)).toEqual(steps);
});

test("no step of a document can fetch a stranger's package in place of our commands", () => {
  const paths = execFileSync('git', ['ls-files', '*.md'], { cwd: ROOT, encoding: 'utf8' }).trim().split('\n');
  expect(paths).toContain('README.md');
  const unsafe = paths.flatMap((path) =>
    unsafeSteps(readFileSync(join(ROOT, path), 'utf8')).map((step) => `${path}: ${step}`),
  );
  expect(unsafe).toEqual([]);
});
