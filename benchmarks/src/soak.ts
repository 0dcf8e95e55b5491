/**
 * Overwrites the same keys for a long time with automatic compaction on, gives the member no other command,
 * and reports how large its data folder gets. `pnpm soak` runs ten million puts on 100,000 keys.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startQuorate } from '@quorate/testing';
import { GeneratorProcess } from './load/generator-process.ts';
import type { JobResult, KeyOrder } from './load/job.ts';

const { values } = parseArgs({
  options: {
    puts: { type: 'string', default: '10000000' },
    keys: { type: 'string', default: '100000' },
    'value-bytes': { type: 'string', default: '1024' },
    clients: { type: 'string', default: '64' },
    retention: { type: 'string', default: '1s' },
  },
});
const [puts, keys, valueBytes] = [Number(values.puts), Number(values.keys), Number(values['value-bytes'])];
const KEY_BYTES = 14;
const REPORT_MS = 10_000;
const SAMPLE_MS = 100;
const BLOCK_BYTES = 512;

/** Blocks on disk, including any copy that a defragmentation is writing. */
function diskBytes(folder: string): number {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.blocks ?? 0)
    .reduce((sum, blocks) => sum + blocks * BLOCK_BYTES, 0);
}

const server = await startQuorate({ flags: [`--auto-compaction-retention=${values.retention}`] });
const generator = await GeneratorProcess.start();
const folder = server.dataDirectory;
const liveBytes = keys * (KEY_BYTES + valueBytes);
let peakBytes = 0;

async function write(operations: number, order: KeyOrder): Promise<JobResult> {
  const result = await generator.run({
    kind: 'closed',
    endpoints: [server.endpoint],
    serverPids: [server.pid],
    serverFolder: folder,
    connections: Math.ceil(Number(values.clients) / 8),
    clientsPerConnection: 8,
    mix: [{ operation: { kind: 'put', valueBytes }, keys: order, weight: 1 }],
    span: { operations },
  });
  if (result.failed > 0) throw new Error(`${result.failed} puts failed: ${result.firstFailure}`);
  return result;
}

function sample() {
  const storeBytes = diskBytes(join(folder, 'store'));
  const folderBytes = diskBytes(folder);
  peakBytes = Math.max(peakBytes, folderBytes);
  return {
    liveBytes,
    storeBytes,
    folderBytes,
    peakBytes,
    peakRatio: Number((peakBytes / liveBytes).toFixed(2)),
  };
}

const timers = [
  setInterval(sample, SAMPLE_MS),
  setInterval(() => console.log(JSON.stringify(sample())), REPORT_MS),
];
try {
  await write(keys, { order: 'steps', keys, step: 1 });
  const { completed, seconds } = await write(puts, { order: 'random', keys });
  const defragmentations = server.output().split('defragmented automatically').length - 1;
  console.log(
    JSON.stringify({
      puts: completed,
      perSec: Math.round(completed / seconds),
      defragmentations,
      ...sample(),
    }),
  );
} catch (error) {
  // A cut log keeps only the first lines, so they should name the cause.
  console.error(server.output().replaceAll(/^\{"level":"(info|warn)".*\n/gm, ''));
  throw error;
} finally {
  for (const timer of timers) clearInterval(timer);
  generator.stop();
  await server.stop();
}
