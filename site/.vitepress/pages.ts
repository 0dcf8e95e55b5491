/** The pages of the site: every Markdown file of the repository. Paths are from the repository's root. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT: string = fileURLToPath(new URL('../..', import.meta.url));

export const NOT_PAGES: string[] = [
  '**/node_modules/**',
  '**/dist/**',
  '**/dist.*/**',
  '**/target/**',
  'out/**',
];

export const PAGES: string[] = globSync('**/*.md', { cwd: ROOT, exclude: NOT_PAGES })
  .map((path) => path.replaceAll('\\', '/'))
  .sort();

/** A README is the front page of its folder, as at a repository's host. */
export const routeOf = (page: string): string => page.replace(/(^|\/)README\.md$/, '$1index.md');

export const titleOf = (page: string): string =>
  /^# (.+)/m.exec(readFileSync(join(ROOT, page), 'utf8'))![1]!.replaceAll('`', '');
