import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * The version of the package that holds a module. If it was built in a git checkout, the commit follows,
 * as in `1.2.3+8d35b32b`. `scripts/setup.mjs` notes that commit.
 */
export function buildVersion(moduleUrl: string): string {
  let folder = dirname(fileURLToPath(moduleUrl));
  while (!existsSync(join(folder, 'package.json')) && folder !== dirname(folder)) folder = dirname(folder);
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string };
  const commit = join(folder, 'dist', 'COMMIT');
  return existsSync(commit) ? `${version}+${readFileSync(commit, 'utf8').trim()}` : version;
}
