/** Runs our SDK and its peers in turns, each with its default settings. */
import { type ChildProcess, fork } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@quorate/client';
import { startEtcd, startQuorate } from '@quorate/testing';
import { median } from '../figures.ts';
import { startValkey } from '../recipes/valkey.ts';
import { KEY_COUNT, type Library, type SdkFigures, type SdkJob, type SdkRow, VERSIONS } from './rows.ts';
import { fill } from './view-work.ts';

export interface SdkSettings {
  readonly seconds: number;
  readonly warmupSec: number;
  readonly repeats: number;
  readonly dataDirectory: string;
}

/** One of the two sides of a row. */
interface Side {
  readonly caller: ChildProcess;
  readonly job: Omit<SdkJob, 'seconds'>;
}

/** @returns the table */
export async function compareSdks(rows: readonly SdkRow[], settings: SdkSettings): Promise<string> {
  const lines = [
    '| case | SDK, a second | peer | peer, a second | ratio | SDK, CPU us | peer, CPU us |',
    '|---|---:|---|---:|---:|---:|---:|',
  ];
  for (const [name, ofServer] of Map.groupBy(rows, ({ server }) => server)) {
    const dataDirectory = mkdtempSync(join(settings.dataDirectory, 'bench-sdk-'));
    const server = await (name === 'etcd' ? startEtcd : startQuorate)({ dataDirectory });
    const needsValkey = ofServer.some(({ peer }) => peer?.library === 'node-redis');
    const valkey = needsValkey ? await startValkey(dataDirectory) : null;
    const callers = new Map<Library, ChildProcess>();
    const sideOf = (row: SdkRow, library: Library, work: SdkRow['work']): Side => ({
      caller: callers.getOrInsertComputed(library, () =>
        fork(join(import.meta.dirname, 'caller.ts'), [library]),
      ),
      job: {
        work,
        callers: row.callers,
        endpoint: library === 'node-redis' ? `127.0.0.1:${valkey!.port}` : server.endpoint,
      },
    });
    try {
      await using client = connect(server.endpoint);
      await fill(client, 'data/', KEY_COUNT, KEY_COUNT * VERSIONS);
      for (const row of ofServer) {
        const { peer = { name: 'etcd3', library: 'etcd3', work: row.work } } = row;
        if (peer.library === 'node-redis' && valkey === null) {
          console.error(`${row.name}: left out, since valkey-server is not on the PATH`);
          continue;
        }
        const sides = [sideOf(row, 'sdk', row.work), sideOf(row, peer.library, peer.work)];
        lines.push(await compareRow(row.name, peer.name, sides, settings));
        console.error(lines.at(-1));
      }
    } finally {
      for (const caller of callers.values()) caller.kill();
      await valkey?.stop();
      await server.stop();
      rmSync(dataDirectory, { recursive: true, force: true });
    }
  }
  return `${lines.join('\n')}\n`;
}

async function compareRow(
  name: string,
  peerName: string,
  sides: readonly Side[],
  { seconds, warmupSec, repeats }: SdkSettings,
): Promise<string> {
  const runs = sides.map((): SdkFigures[] => []);
  for (const { caller, job } of sides) await run(caller, { ...job, seconds: warmupSec });
  for (let repeat = 0; repeat < repeats; repeat++)
    for (const [i, { caller, job }] of sides.entries()) runs[i]!.push(await run(caller, { ...job, seconds }));
  const [ours, theirs] = runs.map((figures) => median(figures.map(({ perSec }) => perSec))) as [
    number,
    number,
  ];
  const rates = [ours, theirs].map((rate) => Math.round(rate).toLocaleString('en'));
  const cpu = runs.map((figures) => median(figures.map(({ clientCpuUs }) => clientCpuUs)).toFixed(2));
  return `| ${[name, rates[0], peerName, rates[1], (ours / theirs).toFixed(1), ...cpu].join(' | ')} |`;
}

function run(caller: ChildProcess, job: SdkJob): Promise<SdkFigures> {
  return new Promise((resolve, reject) => {
    const onExit = (): void => reject(new Error(`${job.work}: the caller has failed`));
    caller.once('exit', onExit).once('message', (figures: SdkFigures) => {
      caller.off('exit', onExit);
      resolve(figures);
    });
    caller.send(job);
  });
}
