/**
 * What continuous backups cost, and how far they are behind: `pnpm bench:backup`.
 *
 * A member with backups and one without take turns (`turns.ts`). Each repetition has fresh members.
 *
 *     --to FOLDER|s3://BUCKET/PREFIX   default: a folder on the disk of the data
 *     --sink                           answers for S3 without storing, as if the server were elsewhere
 *     --log-only                       force no snapshot; otherwise each measurement includes one
 *     --pin                            all threads of a member share one core
 *     --control                        the measured member has no backup either: shows the method's error
 *     --turn-ms MS                     how long each member runs at a time
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { type ServerProcess, startQuorate } from '@quorate/testing';
import { VALUE_BYTES } from './cases.ts';
import { type Figures, loadFigures } from './figures.ts';
import { GeneratorProcess } from './load/generator-process.ts';
import type { Span } from './load/job.ts';
import { GENERATOR_CORE, pin, SERVER_CORE } from './run-group.ts';
import { startS3Sink } from './s3-sink.ts';
import { summarize, Turns, wallSec } from './turns.ts';

/**
 * A stopped member's timers go on. With turns just below a segment's half second it uploads once a turn, at
 * its start. That is the usual rate, and an S3 server on this machine works in the turn that it is to blame
 * for.
 */
const TURN_MS = 450;
const WARMUP_SEC = 5;
const LAG_SEC = 4;
const SCRAPE_MS = 30;
const FLAGS = [`--quota-backend-bytes=${8 * 1024 ** 3}`, '--auto-compaction-retention=2s'];

const { values } = parseArgs({
  options: {
    to: { type: 'string' },
    sink: { type: 'boolean', default: false },
    'log-only': { type: 'boolean', default: false },
    control: { type: 'boolean', default: false },
    pin: { type: 'boolean', default: false },
    'turn-ms': { type: 'string', default: String(TURN_MS) },
    repeats: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '30' },
  },
});
const turnMs = Number(values['turn-ms']);
const span = { warmupSec: wallSec(WARMUP_SEC, turnMs), seconds: wallSec(Number(values.seconds), turnMs) };
const to = values.sink ? 's3://bucket/backup' : values.to;
const env = values.sink ? await startS3Sink() : {};

async function put(server: ServerProcess, generator: GeneratorProcess, span: Span): Promise<Figures> {
  if (values.pin) {
    pin(server.pid, SERVER_CORE);
    pin(generator.pid, GENERATOR_CORE);
  }
  const result = await generator.run({
    kind: 'closed',
    endpoints: [server.endpoint],
    serverPids: [server.pid],
    serverFolder: server.dataDirectory,
    connections: 8,
    clientsPerConnection: 8,
    mix: [
      {
        operation: { kind: 'put', valueBytes: VALUE_BYTES },
        keys: { order: 'random', keys: 100_000 },
        weight: 1,
      },
    ],
    span,
  });
  if (result.failed > 0) throw new Error(`${result.failed} puts failed: ${result.firstFailure}`);
  return loadFigures(result);
}

async function largestLagSec({ endpoint }: ServerProcess): Promise<number> {
  let largest = 0;
  const untilMs = performance.now() + LAG_SEC * 1_000;
  for (; performance.now() < untilMs; await sleep(SCRAPE_MS)) {
    const metrics = await (await fetch(`http://${endpoint}/metrics`)).text();
    largest = Math.max(largest, Number(/^quorate_backup_lag_seconds (.*)/m.exec(metrics)?.[1]));
  }
  return largest;
}

async function measure() {
  const folder = mkdtempSync(join(to?.startsWith('/') ? to : tmpdir(), 'bench-backup-'));
  const [first, second] = await Promise.all([GeneratorProcess.start(), GeneratorProcess.start()]);
  const backupFlags = [
    `--backup-to=${to?.startsWith('s3:') ? to : folder}`,
    ...(values['log-only'] ? [] : [`--backup-snapshot-interval=${span.warmupSec + span.seconds / 2}s`]),
  ];
  const plain = await startQuorate({ flags: FLAGS });
  const backedUp = await startQuorate({ flags: values.control ? FLAGS : [...FLAGS, ...backupFlags], env });
  try {
    const turns = new Turns(turnMs);
    const [without, withBackup] = await Promise.all([
      turns.take([plain.pid], () => put(plain, first, span)),
      turns.take([backedUp.pid], () => put(backedUp, second, span)),
    ]);
    const failure = /.*a step of the backup failed.*/.exec(backedUp.output());
    if (failure !== null) throw new Error(failure[0]);
    // The first one is of the empty store.
    const snapshots = (backedUp.output().match(/backed up a snapshot/g)?.length ?? 1) - 1;
    if (snapshots < 1 && !values['log-only'] && !values.control)
      throw new Error('no snapshot ended during the measurement: raise --seconds');
    // Lag is wall time, so it is measured without turns.
    await sleep(1_000);
    const [lagSec] = await Promise.all([
      largestLagSec(backedUp),
      put(backedUp, second, { warmupSec: 0, seconds: LAG_SEC }),
    ]);
    return {
      rate: withBackup.perSec! / without.perSec!,
      cpu: withBackup.serverCpuUs! / without.serverCpuUs!,
      putsPerSnapshot: Math.round((withBackup.perSec! * span.seconds) / snapshots),
      lagSec,
    };
  } finally {
    first.stop();
    second.stop();
    await Promise.all([plain.stop(), backedUp.stop()]);
    rmSync(folder, { recursive: true, force: true });
  }
}

const runs = [];
while (runs.length < Number(values.repeats)) {
  runs.push(await measure());
  console.error(JSON.stringify(runs.at(-1)));
}
console.log(`puts a second ${summarize(runs.map(({ rate }) => rate))}`);
console.log(`CPU a put ${summarize(runs.map(({ cpu }) => cpu))}`);
if (!values.control)
  console.log(`at most ${Math.max(...runs.map(({ lagSec }) => lagSec)).toFixed(2)} s behind`);
