/** Comments and documents name only files that exist, so that moving a file cannot leave dead references. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const SKIPPED_FOLDERS = /^(node_modules|out|dist(\..*)?|target|\.(?!changeset$).*)$/;

function* walk(folder: string): Generator<string> {
  for (const item of readdirSync(join(root, folder), { withFileTypes: true })) {
    if (item.isFile()) yield join(folder, item.name);
    else if (item.isDirectory() && !SKIPPED_FOLDERS.test(item.name)) yield* walk(join(folder, item.name));
  }
}

const files = [...walk('')];

/** Specifications in the gRPC project's repository. */
const EXTERNAL = ['PROTOCOL-HTTP2', 'compression', 'http-grpc-status-mapping', 'statuscodes'].map(
  (name) => `grpc/doc/${name}.md`,
);

/** A path may be shortened from the left, and may leave out `src/`. */
const knownNames = new Set(
  [...files, ...EXTERNAL]
    .flatMap((path) => [path, path.replace('/src/', '/')])
    .flatMap((path) => path.split('/').map((_, index, parts) => parts.slice(index).join('/'))),
);

/** Only the kinds of file that we write: other names are usually data files or belong to other projects. */
const FILE_NAME = /(?<![\w./*<>{}$@-])(?:\.{1,2}\/)*\w[\w./-]*\.(?:ts|mjs|md|tsv|sh)(?![\w/])/g;
const FOLDER_NAME = /(?<=`)(?:packages|apps|docs|tests|benchmarks|examples)\/[\w/-]+(?=`)/g;
const LINK = /\]\((?!\w+:)([^)#\s]+)[^)]*\)/g;
const COMMENT = /^\s*(?:\/?\*|\/\/).*| \/\/ .*/;

function deadReferences(path: string, text: string): string[] {
  const isDocument = path.endsWith('.md');
  const isNearby = (name: string): boolean => existsSync(join(root, dirname(path), name));
  return text.split('\n').flatMap((line, index) => {
    const prose = (isDocument ? line : (COMMENT.exec(line)?.[0] ?? '')).replace(/(?<=\w:)\/\/\S+/g, '');
    const dead = [
      ...(isDocument ? [...prose.matchAll(LINK)].map((match) => match[1]!) : []),
      ...(prose.match(FILE_NAME) ?? []).filter((name) => !knownNames.has(name)),
      ...(prose.match(FOLDER_NAME) ?? []).filter((name) => !existsSync(join(root, name))),
    ].filter((name) => !isNearby(name));
    // A name in capitals, such as `commands/NAME.ts`, is a placeholder.
    return [...new Set(dead)]
      .filter((name) => !/\b(NAME|FILE)\.|^CLONE\//.test(name))
      .map((name) => `${path}:${index + 1}: ${name}`);
  });
}

test('dead names and links are found; patterns, URLs and code are ignored', () => {
  const source = ['// gone.ts, `ctl/src/run.ts`, `*.test.ts`, https://example.com/a.md', "load('other.ts');"];
  expect(deadReferences('tests/a.ts', source.join('\n'))).toEqual(['tests/a.ts:1: gone.ts']);
  expect(
    deadReferences('docs/a.md', '[a](limits.md#keepalive) [b](CONTRIBUTING.md) `packages/gone`'),
  ).toEqual(['docs/a.md:1: CONTRIBUTING.md', 'docs/a.md:1: packages/gone']);
});

test('comments and documents name only files that exist', () => {
  const dead = files
    .filter((path) => /\.(ts|mjs|md)$/.test(path) && !path.includes('/gen/'))
    .flatMap((path) => deadReferences(path, readFileSync(join(root, path), 'utf8')));
  expect(dead).toEqual([]);
});

test('each fault of another program is cited by a page or a comment', () => {
  const texts = files
    .filter((path) => /\.(ts|md)$/.test(path) && !path.startsWith('tests/findings/'))
    .map((path) => readFileSync(join(root, path), 'utf8'));
  const scripts = readdirSync(join(root, 'tests/findings')).filter((name) => name.endsWith('.sh'));
  expect(scripts.filter((name) => !texts.some((text) => text.includes(name)))).toEqual([]);
});
