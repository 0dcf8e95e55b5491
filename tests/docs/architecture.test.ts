/** The architecture page sends readers to classes and methods by name, so a rename must update it. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const page = new URL('../../docs/architecture.md', import.meta.url);

test('every identifier that docs/architecture.md links to occurs in the linked file', () => {
  const links = [...readFileSync(page, 'utf8').matchAll(/\[`([#\w.]+)(?<!\.ts)`\]\(([^)]+\.ts)\)/g)];
  expect(links.length).toBeGreaterThan(10);
  const stale = links.filter(([, name, path]) => {
    const identifiers = new Set(readFileSync(new URL(path!, page), 'utf8').match(/#?\w+/g));
    return !name!.split('.').every((part) => identifiers.has(part));
  });
  expect(stale.map(([link]) => link)).toEqual([]);
});

test('docs/architecture.md names every package, and every folder of the server', () => {
  const foldersIn = (path: string) =>
    readdirSync(new URL(path, page), { withFileTypes: true })
      .filter((item) => item.isDirectory())
      .map(({ name }) => name);
  const names = [
    ...foldersIn('../packages'),
    ...foldersIn('../packages/server/src').map((name) => `${name}/`),
  ];
  const text = readFileSync(page, 'utf8');
  expect(names.filter((name) => !text.includes(`\`${name}\``))).toEqual([]);
});
