/** The manual's site. The Markdown is written for a repository's host, and is read here in the same way. */
import { join } from 'node:path';
import { slug } from 'github-slugger';
import { initialize, preload, renderSync } from 'mermaid';
import { defineConfig, type MarkdownRenderer, type Plugin } from 'vitepress';
import { REPOSITORY, resolveLink, writeSources } from './links.ts';
import { NOT_PAGES, ROOT, routeOf } from './pages.ts';
import { SIDEBAR } from './sidebar.ts';

/** These would crowd the manual out of the results of a search. */
const NOT_SEARCHED = /CHANGELOG|FORMAT|README\.zh|^tests\/|\/src\/|^docs\/decisions\//;

initialize({ xyChart: { width: 900 } });
// Markdown is rendered synchronously, so each type of chart must be loaded before.
await preload({ types: ['xychart'] });

function chart(source: string, markdown: MarkdownRenderer): string {
  const svg = Buffer.from(renderSync(source).svg).toString('base64');
  return `<img class="chart" alt="${markdown.utils.escapeHtml(source)}" src="data:image/svg+xml;base64,${svg}">`;
}

function readAsOnHost(markdown: MarkdownRenderer): void {
  markdown.core.ruler.push('links', ({ tokens, env }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? [])) {
      if (token.type === 'link_open')
        token.attrSet('href', resolveLink(env.relativePath, token.attrGet('href')!));
      // Vue would evaluate what stands between double braces.
      if (token.type === 'code_inline') token.attrSet('v-pre', '');
    }
  });
  const fence = markdown.renderer.rules.fence!;
  markdown.renderer.rules.fence = (tokens, index, ...rest) => {
    const { info, content } = tokens[index]!;
    return info === 'mermaid' ? chart(content, markdown) : fence(tokens, index, ...rest);
  };
}

/** The pages are compiled to modules that import Vue, but lie outside the folder that has it installed. */
const vueOfSite: Plugin = {
  name: 'vue-of-site',
  resolveId(id) {
    return /^vue($|\/)/.test(id) ? this.resolve(id, join(ROOT, 'site', 'package.json')) : null;
  },
};

export default defineConfig({
  title: 'Quorate',
  description: 'An etcd-compatible, strongly consistent key-value store in TypeScript.',
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  srcDir: '..',
  srcExclude: NOT_PAGES,
  outDir: '../out/site',
  cacheDir: 'node_modules/.cache',
  rewrites: routeOf,
  markdown: {
    anchor: { slugify: (text) => slug(text) },
    attrs: { disable: true },
    languageAlias: { example: 'ini' },
    // On a busy machine, the highlighter would give up on a line after half a second.
    codeTransformers: [{ preprocess: (_, options) => void Object.assign(options, { tokenizeTimeLimit: 0 }) }],
    config: readAsOnHost,
  },
  buildEnd: ({ outDir }) => writeSources(outDir),
  // The largest chunk is the index of the search, which is loaded only on demand.
  vite: { plugins: [vueOfSite], build: { chunkSizeWarningLimit: 2_000, reportCompressedSize: false } },
  themeConfig: {
    nav: [
      { text: '中文', link: '/README.zh.md' },
      ...(REPOSITORY === null ? [] : [{ text: 'Source', link: REPOSITORY }]),
    ],
    sidebar: SIDEBAR,
    outline: [2, 3],
    search: {
      provider: 'local',
      options: {
        detailedView: true,
        miniSearch: {
          searchOptions: {
            fuzzy: 0.1,
            // The guides come before the references. This function is sent to the browser as text.
            boostDocument: (id: string) =>
              /\/docs\/(?!client\/api|compatibility|performance)/.test(id) ? 2 : 1,
          },
        },
        _render: (source, env, markdown) =>
          NOT_SEARCHED.test(env.relativePath) ? '' : markdown.render(source, env),
      },
    },
  },
});
