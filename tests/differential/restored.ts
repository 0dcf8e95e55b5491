/** Servers that begin at a high revision, each restored by its own tool from the same snapshot of etcd. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { findEtcd, startEtcd } from '@quorate/testing';
import { onTestFinished } from 'vitest';

const run = promisify(execFile);
const QUORATECTL = fileURLToPath(new URL('../../node_modules/.bin/quoratectl', import.meta.url));

/** @returns data folders without keys, compacted at `revision`. They are removed when the test ends. */
export async function restoredAt(revision: bigint): Promise<[ours: string, etcds: string]> {
  const folder = mkdtempSync(join(tmpdir(), 'restored-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const snapshot = join(folder, 'snapshot.db');
  const source = await startEtcd({ flags: ['--unsafe-no-fsync'] });
  try {
    const etcdctl = (...args: string[]) =>
      run(findEtcd('etcdctl')!, ['--endpoints', source.endpoint, ...args]);
    // etcdutl adds the bump to the revision of the last record, so there has to be one.
    await etcdctl('put', 'gone', '');
    await etcdctl('del', 'gone');
    await etcdctl('snapshot', 'save', snapshot);
  } finally {
    await source.stop();
  }
  const restore = async (tool: string, name: string): Promise<string> => {
    const flags = [
      `--data-dir=${join(folder, name)}`,
      `--bump-revision=${revision - 3n}`,
      '--mark-compacted',
    ];
    await run(tool, ['snapshot', 'restore', snapshot, ...flags]);
    return join(folder, name);
  };
  return Promise.all([restore(QUORATECTL, 'ours'), restore(findEtcd('etcdutl')!, 'etcd')]);
}
