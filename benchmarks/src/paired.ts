/**
 * Compares rate and CPU time with another server, precisely enough to see a few percent (`turns.ts`).
 *
 *     pnpm bench:paired --only '^clientv3: put'              against etcd
 *     pnpm bench:paired --only range --against ../earlier    against another built checkout
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { serverCommand } from '@quorate/testing';
import findReference from '../../tests/reference/global-setup.ts';
import { type Case, type Group, groups } from './cases.ts';
import { type Figures, median } from './figures.ts';
import { buildGoGenerator } from './go-generator.ts';
import { GeneratorProcess } from './load/generator-process.ts';
import { runGroup } from './run-group.ts';
import { summarize, Turns, wallSec } from './turns.ts';

const CLOSED_WORKLOADS = [
  'put',
  'get',
  'timed-get',
  'short-ranges',
  'txn',
  'conflict',
  'range',
  'mixed',
  'fan-out',
  'replay',
  'resume',
  'queue',
  'scrape',
  'health',
  'json-get',
  'one-call',
  'lock',
  'renew',
  'count-gone',
  'hash',
  'hash-kv',
  'empty-gets',
  'empty-deletes',
  'prefix-compares',
  'untaken-delete',
  'long-keys',
];

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    against: { type: 'string', default: 'etcd' },
    repeats: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '6' },
    warmup: { type: 'string', default: '6' },
  },
});
const wanted = new RegExp(values.only, 'i');
const isEtcd = values.against === 'etcd';
const dataDirectory = mkdtempSync(join(tmpdir(), 'bench-paired-'));
process.on('exit', () => rmSync(dataDirectory, { recursive: true, force: true, maxRetries: 3 }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));

/** Any other load would pile up while its server is stopped. */
function isClosedLoop(one: Case): boolean {
  if (one.kind === 'go' && one.load.workload === 'production') return one.load.items === 0;
  if (one.kind === 'go')
    return CLOSED_WORKLOADS.includes(one.load.workload) || /^list|-beside-/.test(one.load.workload);
  return one.kind === 'closed' || one.kind === 'keep-alive';
}

/** @returns the figures of each case of the group */
async function measure(group: Group, side: 'ours' | 'other', turns: Turns): Promise<Figures[]> {
  const results: Figures[] = [];
  const generator = await GeneratorProcess.start();
  const isOther = side === 'other';
  try {
    await runGroup(group, isOther && isEtcd ? 'etcd' : 'quorate', {
      seconds: wallSec(Number(values.seconds)),
      warmupSec: wallSec(Number(values.warmup)),
      pin: false,
      ourFlags: [],
      command: isOther && !isEtcd ? serverCommand('quorate', resolve(values.against)) : undefined,
      turns,
      dataDirectory,
      generator,
      profileDirectory: null,
      rateOf: () => 0,
      onCase({ name }, figures, failure) {
        if (failure !== undefined) throw new Error(`${name}: ${failure}`);
        results.push(figures);
      },
    });
  } finally {
    generator.stop();
  }
  return results;
}

function row(name: string, pairs: readonly (readonly [Figures, Figures])[]): string {
  const ratio = (key: keyof Figures) => summarize(pairs.map(([ours, other]) => ours[key]! / other[key]!));
  const both = (key: keyof Figures, digits: number, scale = 1) =>
    [0, 1].map((side) => (scale * median(pairs.map((pair) => pair[side]![key]!))).toFixed(digits)).join(', ');
  // Each server ran for half of the time.
  const rates = both('perSec', 0, 2);
  const cells = [
    ratio('perSec'),
    ratio('serverCpuUs'),
    rates,
    both('serverCpuUs', 1),
    both('mainCpuUs', 2),
    both('peakMemoryMib', 0),
  ];
  return `| ${name} | ${cells.join(' | ')} |`;
}

if (isEtcd) await findReference();
console.log('| case | rate | CPU | a second: ours, other | CPU us | main thread us | peak MiB |');
console.log('|---|---:|---:|---:|---:|---:|---:|');
for (const whole of groups) {
  const cases = whole.cases.filter((one) => isClosedLoop(one) && wanted.test(one.name));
  if (cases.length === 0 || (whole.oursOnly && isEtcd)) continue;
  if (cases.some(({ kind }) => kind === 'go')) await buildGoGenerator();
  const group = { ...whole, cases };
  const runs: [Figures[], Figures[]][] = [];
  while (runs.length < Math.min(Number(values.repeats), group.repeats ?? Infinity)) {
    const turns = new Turns();
    runs.push(await Promise.all([measure(group, 'ours', turns), measure(group, 'other', turns)]));
  }
  for (const [at, { name }] of cases.entries()) {
    const pairs = runs.map(([ours, other]) => [ours[at]!, other[at]!] as const);
    console.log(row(name, pairs));
  }
}
