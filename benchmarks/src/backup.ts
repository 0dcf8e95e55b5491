/**
 * What continuous backups cost, and how far they are behind: `pnpm bench:backup [--to s3://BUCKET/PREFIX]`.
 *
 * A few percent drown in the noise between two runs. So a member with backups and one without take many short
 * turns on the same core, and the ratios of neighbouring turns are averaged.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startQuorate } from '@quorate/testing';
import { VALUE_BYTES } from './cases.ts';
import { type Figures, loadFigures } from './figures.ts';
import { GeneratorProcess } from './load/generator-process.ts';
import { GENERATOR_CORE, pin, SERVER_CORE } from './run-group.ts';

/** Longer than a segment of the backup, so that a turn sees neither its own start nor the other's end. */
const WARMUP_SEC = 0.6;
const TURN_SEC = 1;
const LAG_SEC = 10;
const SCRAPE_MS = 30;

const { values } = parseArgs({
  options: { to: { type: 'string' }, rounds: { type: 'string', default: '40' } },
});
const folder = mkdtempSync(join(tmpdir(), 'bench-backup-'));
const flags = [`--quota-backend-bytes=${8 * 1024 ** 3}`];
const env = Object.fromEntries(
  Object.entries(process.env).flatMap(([name, value = '']) =>
    name.startsWith('AWS_') ? [[name, value]] : [],
  ),
);
const plain = await startQuorate({ flags });
const backedUp = await startQuorate({ flags: [...flags, `--backup-to=${values.to ?? folder}`], env });
const generator = await GeneratorProcess.start();

async function put(server: typeof plain, seconds: number): Promise<Figures> {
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
    span: { warmupSec: WARMUP_SEC, seconds },
  });
  if (result.failed > 0) throw new Error(`${result.failed} puts failed: ${result.firstFailure}`);
  return loadFigures(result);
}

async function largestLagSec(): Promise<number> {
  let largest = 0;
  for (
    const untilMs = performance.now() + LAG_SEC * 1_000;
    performance.now() < untilMs;
    await sleep(SCRAPE_MS)
  ) {
    const metrics = await (await fetch(`http://${backedUp.endpoint}/metrics`)).text();
    largest = Math.max(largest, Number(/^quorate_backup_lag_seconds (.*)/m.exec(metrics)?.[1]));
  }
  return largest;
}

/** The geometric mean and its standard error. */
function summarize(ratios: readonly number[]): string {
  const average = (numbers: readonly number[]) => numbers.reduce((sum, one) => sum + one) / numbers.length;
  const logs = ratios.map(Math.log);
  const mean = average(logs);
  const error = Math.sqrt(average(logs.map((log) => (log - mean) ** 2)) / (logs.length - 1));
  return `${Math.exp(mean).toFixed(3)}x ± ${error.toFixed(3)}`;
}

try {
  pin(generator.pid, GENERATOR_CORE);
  for (const server of [plain, backedUp]) {
    pin(server.pid, SERVER_CORE);
    await put(server, 3 * TURN_SEC);
  }
  const rates: number[] = [];
  const cpus: number[] = [];
  for (let round = 0; round < Number(values.rounds); round++) {
    const without = await put(plain, TURN_SEC);
    const withBackup = await put(backedUp, TURN_SEC);
    rates.push(withBackup.perSec! / without.perSec!);
    cpus.push(withBackup.serverCpuUs! / without.serverCpuUs!);
  }
  console.log(`with backups: puts a second ${summarize(rates)}, CPU a put ${summarize(cpus)}`);
  const [lagSec, { perSec }] = await Promise.all([largestLagSec(), put(backedUp, LAG_SEC)]);
  console.log(`at most ${lagSec.toFixed(2)} s behind, at ${Math.round(perSec!)} puts a second`);
} finally {
  generator.stop();
  await Promise.all([plain.stop(), backedUp.stop()]);
  rmSync(folder, { recursive: true, force: true });
}
