/**
 * The page on adapters compiles and runs as it is printed. Its client is that of an install from git, which
 * has its own copy of the SDK's classes and types. Needs a build.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { adaptersProject } from '../support/adapters-project.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Uses the apps, which the page only sets up. */
const EPILOGUE = `
const server = site.listen(0, '127.0.0.1');
await new Promise((resolve) => server.once('listening', resolve));
const { headers } = await fetch('http://127.0.0.1:' + (server.address() as { port: number }).port);
server.close();
api.get('/', async () => '');
console.log(headers.get('x-ratelimit-remaining'), (await api.inject('/')).headers['x-ratelimit-remaining']);
console.log((await app.inject('/ready')).body);
const mail = new Queue(client, 'mail');
await mail.push('hello');
for (let stats = await mail.stats(); stats.ready + stats.delivered > 0; ) stats = await mail.stats();
await app.close();
`;

test('each adapter takes five lines, which compile and run', async () => {
  const server = await startQuorate();
  onTestFinished(() => server.stop());
  const page = readFileSync(join(ROOT, 'docs/client/adapters.md'), 'utf8');
  const blocks = Array.from(page.matchAll(/^```ts\n(.*?)^```/gms), ([, code]) => code!);
  expect(blocks.filter((code) => code.trimEnd().split('\n').length > 5)).toEqual([]);

  const project = adaptersProject();
  writeFileSync(
    join(project.path, 'page.mts'),
    blocks.join('').replace('127.0.0.1:2379', server.endpoint) + EPILOGUE,
  );
  expect(project.complaints(['page.mts'])).toEqual([]);
  const output = execFileSync(process.execPath, ['page.mts'], {
    cwd: project.path,
    encoding: 'utf8',
    timeout: 60_000,
  });
  expect(output).toMatch(/^4\ntrue\n\[ true, 'sent' \]\n99 99\n\{"ready":true\}\nsent \S+\n$/);
});
