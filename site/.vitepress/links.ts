/**
 * The Markdown links to files and folders of the repository, and the site has only pages. A link to anything
 * else leads to the repository's host. If that is unknown, the site gets a copy as plain text.
 */
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { repositoryUrl } from '../../scripts/repository.mjs';
import { PAGES, ROOT, routeOf } from './pages.ts';

function webAddress(gitUrl: string): string {
  const { protocol, host, hostname, pathname } = new URL(gitUrl.replace(/^git\+/, ''));
  // The port of an SSH address is not that of the web server.
  const origin = protocol === 'ssh:' ? `https://${hostname}` : `${protocol}//${host}`;
  return origin + pathname.replace(/(\.git)?\/?$/, '');
}

const gitUrl: string | null = repositoryUrl();
export const REPOSITORY: string | null = gitUrl === null ? null : webAddress(gitUrl);

const copied = new Set<string>();
const copyOf = (path: string): string => `sources/${path.replace(/(^|\/)\./g, '$1_')}.txt`;

function pageAt(path: string): string | undefined {
  if (PAGES.includes(path)) return path;
  const inFolder = PAGES.filter((page) => posix.dirname(page) === path);
  return inFolder.find((page) => page.endsWith('README.md')) ?? inFolder[0];
}

/** Where a link on `page` leads in the site. It throws if the target does not exist. */
export function resolveLink(page: string, href: string): string {
  if (/^(\w+:|#)/.test(href)) return href;
  const [, file, anchor] = /^([^#]*?)\/?(#.*)?$/.exec(href)!;
  const path = posix.join(posix.dirname(page), file!);
  const target = pageAt(path);
  if (target !== undefined) return `/${routeOf(target)}${anchor ?? ''}`;
  const kind = statSync(join(ROOT, path)).isDirectory() ? 'tree' : 'blob';
  if (REPOSITORY !== null) return `${REPOSITORY}/${kind}/HEAD/${path}${anchor ?? ''}`;
  copied.add(path);
  return `/${copyOf(path)}`;
}

/** Writes the copies that links lead to. That of a folder lists its files. */
export function writeSources(site: string): void {
  for (const path of copied) {
    const [source, copy] = [join(ROOT, path), join(site, copyOf(path))];
    const text = statSync(source).isDirectory()
      ? [`${path}/`, ...readdirSync(source)].join('\n  ')
      : readFileSync(source, 'utf8');
    mkdirSync(dirname(copy), { recursive: true });
    // The byte order mark tells the encoding to a browser whose server does not.
    writeFileSync(copy, `\uFEFF${text}`);
  }
}
