/**
 * Imitates a machine with more cores: the main thread and each connection thread get the same fixed share of
 * a core from Linux's deadline scheduler, so that a further thread adds CPU time as a further core would.
 *
 *     node --conditions=@quorate/source benchmarks/src/thread-shares.ts [--threads 0,2,4] [--share 0.15]
 *
 * With `--model main-share` only the main thread is limited. The others then have time to spare, and send it
 * small batches. With `--model main-core` it has a core to itself, and all else shares the second.
 *
 * It needs `chrt` and the right to use it. The disk and the helper threads are not slowed down.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { type ServerProcess, startQuorate } from '@quorate/testing';
import { GeneratorProcess } from './load/generator-process.ts';
import type { Span } from './load/job.ts';
import type { Operation } from './load/operations.ts';
import { GENERATOR_CORE, pin, SERVER_CORE } from './run-group.ts';

const MODELS = ['shares', 'main-share', 'main-core'];
const PERIOD_NS = 4_000_000;
const PUT: Operation = { kind: 'put', valueBytes: 256 };
const GET: Operation = { kind: 'get', serializable: false };

const { values } = parseArgs({
  options: {
    threads: { type: 'string', default: '0,2,4' },
    share: { type: 'string', default: '0.15' },
    clients: { type: 'string', default: '1024' },
    connections: { type: 'string', default: '16' },
    keys: { type: 'string', default: '20000' },
    model: { type: 'string', default: 'shares' },
    seconds: { type: 'string', default: '3' },
  },
});
const { model } = values;
if (!MODELS.includes(model)) throw new Error(`--model knows ${MODELS.join(', ')}, not ${model}`);
const share = model === 'main-core' ? 1 : Number(values.share);
const keys = Number(values.keys);
const connections = Number(values.connections);

const generator = await GeneratorProcess.start();
try {
  console.log(
    '| threads | call | a second | a second / share | main thread us | its share used | server us |',
  );
  console.log('|---:|---|---:|---:|---:|---:|---:|');
  for (const threads of values.threads.split(',').map(Number)) {
    const server = await startQuorate({ flags: [`--transport-threads=${threads}`] });
    await measure(server, threads).finally(() => server.stop());
  }
} finally {
  generator.stop();
}

async function measure(server: ServerProcess, threads: number): Promise<void> {
  // At full speed, to fill the store and the key cache and to have the code optimised.
  for (const operation of [PUT, GET, PUT, GET]) await run(server, operation, { operations: 8 * keys });
  if (model === 'main-core') isolateMainThread(server.pid);
  else limitThreads(server.pid, threads + 1);
  for (const operation of [GET, PUT]) {
    const span = { warmupSec: 1, seconds: Number(values.seconds) };
    const { completed, seconds, mainCpuSec, serverCpuSec } = await run(server, operation, span);
    const cells = [
      threads,
      operation.kind,
      Math.round(completed / seconds),
      Math.round(completed / seconds / share),
      ((1e6 * mainCpuSec) / completed).toFixed(2),
      `${Math.round((100 * mainCpuSec) / seconds / share)} %`,
      ((1e6 * serverCpuSec) / completed).toFixed(1),
    ];
    console.log(`| ${cells.join(' | ')} |`);
  }
}

async function run(server: ServerProcess, operation: Operation, span: Span) {
  const result = await generator.run({
    kind: 'closed',
    endpoints: [server.endpoint],
    serverPids: [server.pid],
    serverFolder: server.dataDirectory,
    connections,
    clientsPerConnection: Math.ceil(Number(values.clients) / connections),
    mix: [{ operation, keys: { order: 'steps', keys, step: 7_919 }, weight: 1 }],
    span,
  });
  if (result.failed > 0) throw new Error(`calls failed: ${result.firstFailure}`);
  return result;
}

function isolateMainThread(pid: number): void {
  for (const other of [pid, generator.pid]) pin(other, GENERATOR_CORE);
  execFileSync('taskset', ['-cp', String(SERVER_CORE), String(pid)]);
}

function limitThreads(pid: number, expected: number): void {
  const ids = readdirSync(`/proc/${pid}/task`).filter(
    (id) =>
      Number(id) === pid || readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8') === 'quorate-clients\n',
  );
  if (ids.length !== expected) throw new Error(`found ${ids.length} threads instead of ${expected}`);
  const budget = [`--sched-runtime=${Math.round(share * PERIOD_NS)}`, `--sched-period=${PERIOD_NS}`];
  for (const id of model === 'main-share' ? [String(pid)] : ids)
    execFileSync('chrt', ['--deadline', '--reset-on-fork', ...budget, '--pid', '0', id]);
}
