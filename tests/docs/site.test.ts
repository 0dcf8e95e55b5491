import { expect, test } from 'vitest';
import { PAGES } from '../../site/.vitepress/pages.ts';
import { SIDEBAR } from '../../site/.vitepress/sidebar.ts';

const linksOf = (items) => items.flatMap(({ link, items = [] }) => [link, ...linksOf(items)]);

test("each page of the manual has a place in the site's navigation, and each place its page", () => {
  const listed = linksOf(SIDEBAR)
    .filter((link) => link?.startsWith('/docs/'))
    .map((link) => link.slice(1));
  expect(listed.sort()).toEqual(PAGES.filter((page) => page.startsWith('docs/')));
});
