/** Times `snapshot restore` and the first start together, since etcd builds its index only at the start. */
import { equal } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempDisposableSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { connect, prefix } from '@quorate/client';
import { findEtcd, type ServerCommand, serverCommand, startEtcd, startQuorate } from '@quorate/testing';
import { type Course, inTurns, putPod, ratio, sizesOf, table, writeAll } from './support.ts';

export const RESTORE_CASE = 'snapshot restore, until the member serves';

const USUAL_KEYS = 50_000;
const CTL: ServerCommand = {
  program: process.execPath,
  leading: [fileURLToPath(new URL('../../../packages/ctl/bin/quoratectl.mjs', import.meta.url))],
};

interface Contender {
  readonly tool: ServerCommand;
  readonly server: ServerCommand;
}

export async function compareRestores(course: Course): Promise<string> {
  const etcdutl = findEtcd('etcdutl');
  const contenders: Contender[] = [{ tool: CTL, server: serverCommand('quorate') }];
  if (etcdutl !== null)
    contenders.push({ tool: { program: etcdutl, leading: [] }, server: serverCommand('etcd') });
  using folder = mkdtempDisposableSync(join(course.dataDirectory, 'bench-restore-'));
  const file = join(folder.path, 'snapshot.db');
  const rows = [];
  for (const keys of sizesOf(USUAL_KEYS, course)) {
    await saveSnapshot(file, keys);
    const [ours, theirs = Number.NaN] = (await inTurns(contenders, course.repeats, (contender) =>
      restoreMs(contender, file, join(folder.path, 'member'), keys),
    )) as [number, number?];
    rows.push([keys, ours, theirs, ratio(theirs / ours)]);
  }
  return table([`${RESTORE_CASE}: keys`, 'Quorate, ms', 'etcd, ms', 'speed'], rows);
}

function run({ program, leading }: ServerCommand, ...words: string[]): Promise<unknown> {
  return promisify(execFile)(program, [...leading, ...words]);
}

async function saveSnapshot(file: string, keys: number): Promise<void> {
  const server = await startQuorate();
  try {
    await using client = connect({ endpoints: server.endpoint, callTimeoutMs: 60_000 });
    await writeAll(client, keys, putPod);
    await run(CTL, `--endpoints=${server.endpoint}`, 'snapshot', 'save', file);
  } finally {
    await server.stop();
  }
}

async function restoreMs(contender: Contender, file: string, folder: string, keys: number): Promise<number> {
  const startMs = performance.now();
  await run(contender.tool, 'snapshot', 'restore', file, `--data-dir=${folder}`);
  const server = await startEtcd({ command: contender.server, dataDirectory: folder });
  const tookMs = performance.now() - startMs;
  try {
    await using client = connect({ endpoints: server.endpoint, callTimeoutMs: 60_000 });
    // Losing records would look fast.
    equal(await client.kv.count(prefix('/registry/')), keys);
    return tookMs;
  } finally {
    await server.stop();
    rmSync(folder, { recursive: true });
  }
}
