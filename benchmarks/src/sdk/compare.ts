/** Runs our SDK and npm's `etcd3` in turns against the same server, each with its default settings. */
import { type ChildProcess, fork } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { connect, op } from '@quorate/client';
import { startEtcd, startQuorate } from '@quorate/testing';
import { median } from '../figures.ts';
import {
  KEY_COUNT,
  type Library,
  type SdkFigures,
  type SdkJob,
  type SdkRow,
  VALUE,
  VERSIONS,
} from './rows.ts';

export interface SdkSettings {
  readonly seconds: number;
  readonly warmupSec: number;
  readonly repeats: number;
  readonly dataDirectory: string;
}

const LIBRARIES: readonly Library[] = ['sdk', 'etcd3'];
const PUTS_PER_TXN = 100;

/** @returns the table */
export async function compareSdks(rows: readonly SdkRow[], settings: SdkSettings): Promise<string> {
  const lines = [
    '| case | SDK, a second | etcd3, a second | ratio | SDK, CPU us | etcd3, CPU us |',
    '|---|---:|---:|---:|---:|---:|',
  ];
  for (const [name, ofServer] of Map.groupBy(rows, ({ server }) => server)) {
    const dataDirectory = mkdtempSync(join(settings.dataDirectory, 'bench-sdk-'));
    const server = await (name === 'etcd' ? startEtcd : startQuorate)({ dataDirectory });
    const callers = LIBRARIES.map((library) => fork(join(import.meta.dirname, 'caller.ts'), [library]));
    try {
      await fill(server.endpoint);
      for (const row of ofServer) {
        lines.push(await compareRow(callers, row, server.endpoint, settings));
        console.error(lines.at(-1));
      }
    } finally {
      for (const caller of callers) caller.kill();
      await server.stop();
      rmSync(dataDirectory, { recursive: true, force: true });
    }
  }
  return `${lines.join('\n')}\n`;
}

async function fill(endpoint: string): Promise<void> {
  await using client = connect(endpoint);
  for (let first = 0; first < KEY_COUNT * VERSIONS; first += PUTS_PER_TXN) {
    const puts = Array.from({ length: PUTS_PER_TXN }, (_, i) =>
      op.put(`data/${(first + i) % KEY_COUNT}`, VALUE),
    );
    await client.kv
      .txn()
      .do(...puts)
      .commit();
  }
}

async function compareRow(
  callers: readonly ChildProcess[],
  row: SdkRow,
  endpoint: string,
  { seconds, warmupSec, repeats }: SdkSettings,
): Promise<string> {
  const runs = callers.map((): SdkFigures[] => []);
  for (const caller of callers) await run(caller, { row, endpoint, seconds: warmupSec });
  for (let repeat = 0; repeat < repeats; repeat++)
    for (const [i, caller] of callers.entries()) runs[i]!.push(await run(caller, { row, endpoint, seconds }));
  const [ours, theirs] = runs.map((figures) => median(figures.map(({ perSec }) => perSec))) as [
    number,
    number,
  ];
  const rates = [ours, theirs].map((rate) => Math.round(rate).toLocaleString('en'));
  const cpu = runs.map((figures) => median(figures.map(({ clientCpuUs }) => clientCpuUs)).toFixed(1));
  return `| ${[row.name, ...rates, (ours / theirs).toFixed(1), ...cpu].join(' | ')} |`;
}

function run(caller: ChildProcess, job: SdkJob): Promise<SdkFigures> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error(`${job.row.name}: the caller has failed`));
    caller.once('exit', onExit).once('message', (figures: SdkFigures) => {
      caller.off('exit', onExit);
      resolve(figures);
    });
    caller.send(job);
  });
}
