// Cuts a release: turns the waiting changesets into versions and changelogs. With `--check`, it only fails if
// some are waiting, because changed code would then be published under the numbers of the last release.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root, run } from './run.mjs';
import { manifestOf } from './whole-package.mjs';

/** The files that repeat the version of the package `quorate`, and the text before it in each. */
const REPEATS = {
  'package.json': /^( {2}"version": ")[^"]+/m,
  'deploy/helm/quorate/Chart.yaml': /^(version: ).+/m,
};

const isWaiting = readdirSync(join(root, '.changeset')).some((name) => name.endsWith('.md'));
if (isWaiting && process.argv.includes('--check')) {
  console.error('Changesets are waiting. Run `node scripts/version.mjs`, and commit what it changes.');
  process.exitCode = 1;
} else if (isWaiting) {
  run('changeset', ['version']);
  const { version } = manifestOf(join(root, 'apps', 'quorate'));
  for (const [name, pattern] of Object.entries(REPEATS)) {
    const file = join(root, name);
    writeFileSync(file, readFileSync(file, 'utf8').replace(pattern, `$1${version}`));
  }
}
