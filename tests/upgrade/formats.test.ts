/** A folder of every data format so far still opens. `keep-folder.ts` adds the archive of a new format. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { DATA_FORMAT } from '../../packages/server/src/member/data-folder.ts';
import { copyFolder } from '../../packages/server/src/offline/copy.ts';
import { connectAsRoot, describeContents, FOLDERS } from './contents.ts';

const formats = Array.from({ length: DATA_FORMAT }, (_, index) => index + 1);

test.each(formats)('a folder of format %i has its keys, history, leases and users', async (format) => {
  const dataDirectory = mkdtempSync(join(tmpdir(), 'quorate-format-'));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true, force: true }));
  execFileSync('tar', ['-xzf', join(FOLDERS, `format-${format}.tar.gz`), '-C', dataDirectory]);
  const server = await startQuorate({ dataDirectory });
  onTestFinished(() => server.stop());
  await using client = connectAsRoot(server.endpoint);
  expect(await describeContents(client)).toBe(readFileSync(join(FOLDERS, `format-${format}.txt`), 'utf8'));
  await client.kv.put('new', 'write');
  expect(Number(readFileSync(join(dataDirectory, 'format'), 'utf8'))).toBe(DATA_FORMAT);
});

test('a backup before an upgrade leaves the folder and its copy usable by the older release', async () => {
  const [source, target] = ['source', 'target'].map((name) => {
    const dataDirectory = mkdtempSync(join(tmpdir(), `quorate-${name}-`));
    onTestFinished(() => rmSync(dataDirectory, { recursive: true, force: true }));
    return { dataDirectory, walDirectory: null };
  });
  execFileSync('tar', ['-xzf', join(FOLDERS, 'format-1.tar.gz'), '-C', source!.dataDirectory]);
  await copyFolder(source!, target!);
  for (const { dataDirectory } of [source!, target!])
    expect(readFileSync(join(dataDirectory, 'format'), 'utf8')).toBe('1\n');
});
