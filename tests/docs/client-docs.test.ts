/** The client's guide compiles and runs as it is printed, and the API reference covers the exports. */
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as client from '@quorate/client';
import * as recipes from '@quorate/client/recipes';
import { startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { apiReference } from '../../scripts/api-reference.mjs';
import { complaints } from '../support/compile.ts';

const ROOT = join(import.meta.dirname, '../..');

test.each([
  [
    'client/guide.md',
    /^blue .*put config\/size large\n.*visits: 1.*Ann\nthe value of "bob" is invalid.*\nenterprise\n\[\]\nnull\nhost-1\n$/s,
  ],
  ['jobs.md', /name: 'tenant-7', jobs: 2.*\{ pages: 12 \}/s],
  ['dividing-work.md', /^99 left$.*name: 'api', keys: 1/ms],
  ['sessions.md', /w-0000000000/],
  ['barriers.md', /^$/],
  ['counters.md', /^1\n$/],
])('the examples of %s compile and run', async (page, printed) => {
  const server = await startQuorate();
  onTestFinished(() => server.stop());
  const blocks = readFileSync(join(ROOT, 'docs', page), 'utf8').matchAll(/^```ts\n(.*?)^```/gms);
  const program = Array.from(blocks, ([, code]) => code).join('');
  using folder = mkdtempDisposableSync(join(tmpdir(), 'quorate-client-guide-'));
  writeFileSync(join(folder.path, 'guide.mts'), program.replace('127.0.0.1:2379', server.endpoint));
  symlinkSync(join(ROOT, 'examples/service/node_modules'), join(folder.path, 'node_modules'));
  const options = {
    skipLibCheck: true,
    customConditions: ['@quorate/source'],
    allowImportingTsExtensions: true,
    typeRoots: [join(ROOT, 'node_modules/@types')],
  };
  expect(complaints(folder.path, ['guide.mts'], options)).toEqual([]);
  const args = ['--conditions=@quorate/source', 'guide.mts'];
  const output = execFileSync(process.execPath, args, { cwd: folder.path, encoding: 'utf8' });
  expect(output).toMatch(printed);
});

test('the reference has every export with its docstring, and no internals', () => {
  const reference = apiReference();
  for (const name of Object.keys({ ...client, ...recipes })) expect(reference).toContain(`\n### ${name}\n`);
  expect(reference).toMatch(/#### Kv\.get\n\n```ts\nget\(key: Bytes.*\n```\n\nOne key, or null/);
  expect(reference).not.toMatch(/@internal|\brpc\b|WatchOwner/);
});
