/** Files named in the documents exist, and the TypeScript examples in the READMEs type-check. */
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { complaints } from '../support/compile.ts';

const ROOT = new URL('../..', import.meta.url).pathname;
const folder = mkdtempSync(join(tmpdir(), 'quorate-readme-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** Errors caused by names that an example leaves undefined (`onBytes`, `apply`). */
const LEFT_TO_THE_READER = /error TS(2304|2552|7006|18004):/;

test('examples in READMEs are understood by the compiler', () => {
  const readmes = [
    'README.md',
    'apps/quorate/README.md',
    ...readdirSync(join(ROOT, 'packages')).map((name) => `packages/${name}/README.md`),
  ].filter((path) => existsSync(join(ROOT, path)));
  const files: string[] = [];
  for (const path of readmes) {
    const examples = readFileSync(join(ROOT, path), 'utf8').matchAll(/^```ts\n(.*?)^```/gms);
    for (const [, code] of examples) {
      const file = `example-${files.length}-${path.replaceAll('/', '-')}.ts`;
      writeFileSync(join(folder, file), `${code}\nexport {};\n`);
      files.push(file);
    }
  }
  expect(files.length).toBeGreaterThan(10);
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  const found = complaints(folder, files, {
    skipLibCheck: true,
    customConditions: ['@quorate/source'],
    allowImportingTsExtensions: true,
  }).filter((line) => line.startsWith('example-'));
  expect(found.filter((line) => !LEFT_TO_THE_READER.test(line))).toEqual([]);
});

/** All our documents, by path from the repository root. */
function texts(folder: string): string[] {
  return readdirSync(join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return /^(node_modules|out|dist|\..*)$/.test(entry.name) ? [] : texts(path);
    return entry.name.endsWith('.md') ? [path] : [];
  });
}

test('links between texts lead somewhere', () => {
  const broken = texts('').flatMap((path) =>
    [...readFileSync(join(ROOT, path), 'utf8').matchAll(/\]\((?!https?:|#|mailto:)([^)#\s]+)/g)]
      .map(([, target]) => target!)
      .filter((target) => !existsSync(join(ROOT, dirname(path), target)))
      .map((target) => `${path}: ${target}`),
  );
  expect(broken).toEqual([]);
});

/** The anchors that a web view gives to the headings of a text. */
function anchors(path: string): string[] {
  const headings = readFileSync(path, 'utf8').match(/(?<=^#+ ).+/gm) ?? [];
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\d _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

test('links to a section name a heading that is there', () => {
  const broken = texts('').flatMap((path) =>
    [...readFileSync(join(ROOT, path), 'utf8').matchAll(/\]\(([^):#\s]+\.md)?#([^)\s]+)\)/g)]
      .filter(([, page, anchor]) => {
        const target = page === undefined ? join(ROOT, path) : join(ROOT, dirname(path), page);
        return !anchors(target).includes(anchor!);
      })
      .map(([link]) => `${path}: ${link}`),
  );
  expect(broken).toEqual([]);
});

test('the map names files that are there', () => {
  const map = readFileSync(join(ROOT, 'docs/architecture.md'), 'utf8');
  const folders = ['', 'packages'];
  for (const name of readdirSync(join(ROOT, 'packages')))
    folders.push(`packages/${name}`, `packages/${name}/src`);
  const named = [...map.matchAll(/`([\w./-]+(?:\/|\.ts|\.md))`/g)].map(([, path]) => path!);
  expect(named.length).toBeGreaterThan(20);
  expect(named.filter((path) => !folders.some((folder) => existsSync(join(ROOT, folder, path))))).toEqual([]);
});
