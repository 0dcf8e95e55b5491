import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { copyFolder } from '@quorate/offline';
import { makeFolder, type NewFolder } from '@quorate/offline/testing';
import { initialCluster, readIntent, writeIntent } from '@quorate/server/internal';
import { nodeDisk } from '@quorate/wal';
import { expect, onTestFinished, test } from 'vitest';

async function newSource(): Promise<NewFolder> {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-copy-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const source = { dataDirectory: join(folder, 'source'), walDirectory: null };
  await makeFolder(source, initialCluster('a', [{ name: 'a', peerUrls: ['http://a:2380'] }], 't'), {
    sizeBytes: 0,
    fill: () => ({ appliedIndex: 1, appliedTerm: 1, revision: 1, compactRevision: -1 }),
  });
  return source;
}

test('the copy of a member that died while installing a snapshot can finish the installation', async () => {
  const source = await newSource();
  const target = { dataDirectory: `${source.dataDirectory}-copy`, walDirectory: null };
  const intent = { index: 9, term: 2 };
  writeIntent(nodeDisk, source.dataDirectory, intent);
  await copyFolder(source, target);
  expect(readIntent(nodeDisk, target.dataDirectory)).toEqual(intent);
});

test.each(['store', 'wal'])('a copy inside the %s that it copies is refused, and removed', async (inner) => {
  const source = await newSource();
  const path = join(source.dataDirectory, inner);
  const before = readdirSync(path);
  const target = { dataDirectory: join(path, 'copy'), walDirectory: null };
  await expect(copyFolder(source, target)).rejects.toThrow('cannot be copied into itself');
  expect(readdirSync(path)).toEqual(before);
});
