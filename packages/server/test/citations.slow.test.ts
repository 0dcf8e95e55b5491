/**
 * Every rule in `tests/rules.md`, every fault in `tests/faults.md` and every registered error is
 * cited by a test. Every citation names a row that exists.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorCodes, errorFacts } from '@quorate/proto';
import { expect, test } from 'vitest';

const root = new URL('../../../', import.meta.url).pathname;
const NOT_SOURCES = new Set(['node_modules', 'dist', 'gen', '.turbo']);

function* sourceFiles(folder: string): Generator<string> {
  for (const item of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, item.name);
    if (item.isDirectory()) {
      if (!NOT_SOURCES.has(item.name)) yield* sourceFiles(path);
    } else if (item.name.endsWith('.ts')) yield path;
  }
}

const sources = ['packages', 'apps', 'tests']
  .flatMap((folder) => [...sourceFiles(join(root, folder))])
  .map((path) => ({ path: path.slice(root.length), text: readFileSync(path, 'utf8') }));
const textsAt = (paths: RegExp): string[] =>
  sources.filter(({ path }) => paths.test(path)).map(({ text }) => text);
const texts = textsAt(/\.(test|contract)\.ts$|(^|\/)tests?\//);

function captures(within: readonly string[], pattern: string): string[] {
  return within.flatMap((text) => [...text.matchAll(new RegExp(pattern, 'gm'))].map((match) => match[1]!));
}

/** Their tests get their names at run time. */
const nemesisCases = captures(textsAt(/\/nemesis\/cases\//), '\\bnumber: (\\d+)');

test.each([
  { page: 'tests/rules.md', prefix: 'sem', generated: [] },
  { page: 'tests/faults.md', prefix: 'case', generated: nemesisCases },
])('$page and the tests agree', ({ page, prefix, generated }) => {
  const ids = captures([readFileSync(join(root, page), 'utf8')], `^\\| ${prefix}-(\\d+) \\| \\S`);
  const rows = ids.map(Number);
  expect(
    rows.toSorted((a, b) => a - b),
    'numbered without gaps or duplicates',
  ).toEqual(rows.map((_, index) => index + 1));

  const citation = `\\b${prefix}-(\\d+)\\b`;
  expect(
    captures(textsAt(/./), citation).filter((id) => !ids.includes(id)),
    'cited, but not in the table',
  ).toEqual([]);

  const cited = new Set([...captures(texts, citation), ...generated].map(Number));
  expect(
    rows.filter((row) => !cited.has(row)),
    'rows without a test',
  ).toEqual([]);
});

test('errors', () => {
  const isCited = (symbol: string) => {
    const escaped = RegExp.escape(symbol);
    const citation = new RegExp(`err-${escaped}(?![A-Za-z])`);
    return texts.some((text) => citation.test(text));
  };
  const symbols = errorCodes.map((code) => errorFacts[code].symbol);
  expect(symbols.filter((symbol) => !isCited(symbol))).toEqual([]);
});
