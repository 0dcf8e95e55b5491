import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeDisk } from '@quorate/wal';
import { expect, onTestFinished, test } from 'vitest';
import { initialCluster } from '../../src/cluster/bootstrap.ts';
import { copyFolder } from '../../src/offline/index.ts';
import { makeFolder } from '../../src/offline/new-folder.ts';
import { readIntent, writeIntent } from '../../src/snapshots/install-intent.ts';

test('the copy of a member that died while installing a snapshot can finish the installation', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-copy-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const source = { dataDirectory: join(folder, 'source'), walDirectory: null };
  const target = { dataDirectory: join(folder, 'target'), walDirectory: null };
  await makeFolder(source, initialCluster('a', [{ name: 'a', peerUrls: ['http://a:2380'] }], 't'), {
    sizeBytes: 0,
    fill: () => ({ appliedIndex: 1, appliedTerm: 1, revision: 1, compactRevision: -1 }),
  });
  const intent = { index: 9, term: 2 };
  writeIntent(nodeDisk, source.dataDirectory, intent);
  await copyFolder(source, target);
  expect(readIntent(nodeDisk, target.dataDirectory)).toEqual(intent);
});
