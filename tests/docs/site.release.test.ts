/** The manual's site builds, with or without a known repository, and each of its links leads somewhere. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ROOT } from '../../site/.vitepress/pages.ts';

const BASE = '/manual/';

test('the site has no dead link or anchor, and draws its charts', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'quorate-site-'));
  // A local folder is no address, so the site must bring the sources that it links to.
  const env = { ...process.env, QUORATE_REPOSITORY: ROOT };
  execFileSync('node', ['scripts/site.mjs', '--base', BASE, '--outDir', folder.path], { cwd: ROOT, env });

  const pages = new Map(
    globSync('**/*.html', { cwd: folder.path }).map((path) => [
      path,
      readFileSync(join(folder.path, path), 'utf8'),
    ]),
  );
  const dead = [...pages].flatMap(([path, html]) =>
    [...html.matchAll(/<(?:a|img) [^>]*?\b(?:href|src)="(?!\w+:)([^"]*)"/g)]
      .filter(([, link]) => {
        const { pathname, hash } = new URL(link, `http://site${BASE}${path}`);
        const target = decodeURI(pathname)
          .slice(BASE.length)
          .replace(/(^|\/)$/, '$1index.html');
        if (!pathname.startsWith(BASE) || !existsSync(join(folder.path, target))) return true;
        return hash !== '' && !pages.get(target)?.includes(` id="${decodeURIComponent(hash.slice(1))}"`);
      })
      .map(([, link]) => `${path}: ${link}`),
  );
  expect(dead).toEqual([]);
  expect(pages.get('docs/architecture.html')).toContain(`href="${BASE}sources/packages/`);
  expect(pages.get('docs/performance.html')).toContain('src="data:image/svg+xml');
});

test('with a known repository, links to the sources lead to its host', async () => {
  vi.stubEnv('QUORATE_REPOSITORY', 'git@git.example:team/quorate.git');
  onTestFinished(() => void vi.unstubAllEnvs());
  const { resolveLink } = await import('../../site/.vitepress/links.ts');
  const links = ['../scripts/site.mjs', '../scripts', '../packages/ctl#shell-completion'];
  expect(links.map((link) => resolveLink('docs/install.md', link))).toEqual([
    'https://git.example/team/quorate/blob/HEAD/scripts/site.mjs',
    'https://git.example/team/quorate/tree/HEAD/scripts',
    '/packages/ctl/index.md#shell-completion',
  ]);
});
