/**
 * Times the operations on a whole store beside etcd: restoring, saving, defragmenting and adding a member.
 *
 *     pnpm bench:maintenance [--keys 800000] [--versions 1] [--value-bytes 256] [--against ../earlier]
 *
 * All servers begin with the same file, which etcd has saved, and are called by etcdctl. The hash of the
 * history is compared after the restore and at the end, because losing records would look fast.
 */
import { equal } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import { connect, op } from '@quorate/client';
import {
  findEtcd,
  freePorts,
  type ServerCommand,
  type ServerProcess,
  serverCommand,
  startEtcd,
} from '@quorate/testing';
import findReference from '../../tests/reference/global-setup.ts';
import { median } from './figures.ts';

const QUOTA = '--quota-backend-bytes=8000000000';
const PUTS_PER_TXN = 100;

interface Contender {
  readonly name: string;
  readonly server: ServerCommand;
  /** Works on files. */
  readonly tool: ServerCommand;
  readonly seconds: Map<string, number[]>;
}

const { values } = parseArgs({
  options: {
    keys: { type: 'string', default: '800000' },
    versions: { type: 'string', default: '1' },
    'value-bytes': { type: 'string', default: '256' },
    repeats: { type: 'string', default: '3' },
    against: { type: 'string' },
  },
});

await findReference();
const folder = mkdtempSync(join(tmpdir(), 'bench-maintenance-'));
const file = join(folder, 'original.db');
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));

const contenders: Contender[] = [
  checkout('quorate', join(import.meta.dirname, '../..')),
  { name: 'etcd', server: serverCommand('etcd'), tool: etcdTool('etcdutl'), seconds: new Map() },
  ...(values.against === undefined ? [] : [checkout('other', resolve(values.against))]),
];
const originalHash = await saveOriginal();
for (let i = 0; i < Number(values.repeats); i++) for (const contender of contenders) await measure(contender);
print();

function checkout(name: string, top: string): Contender {
  const tool = { program: process.execPath, leading: [join(top, 'packages/ctl/bin/quoratectl.mjs')] };
  return { name, server: serverCommand('quorate', top), tool, seconds: new Map() };
}

function etcdTool(name: 'etcdctl' | 'etcdutl'): ServerCommand {
  return { program: findEtcd(name)!, leading: [] };
}

async function run({ program, leading }: ServerCommand, ...args: string[]): Promise<string> {
  return (await promisify(execFile)(program, [...leading, ...args])).stdout;
}

function ask({ endpoint }: ServerProcess, ...args: string[]): Promise<string> {
  return run(etcdTool('etcdctl'), `--endpoints=${endpoint}`, '--command-timeout=10m', ...args);
}

async function hashOf(server: ServerProcess): Promise<number> {
  return JSON.parse(await ask(server, 'endpoint', 'hashkv', '--write-out=json'))[0].HashKV.hash;
}

function loggedAtMs(server: ServerProcess, message: RegExp): number {
  const line = server
    .output()
    .split('\n')
    .find((text) => message.test(text));
  if (line === undefined) throw new Error(`the server has not logged ${message}`);
  return Date.parse(JSON.parse(line).ts);
}

/** @returns the hash of its history */
async function saveOriginal(): Promise<number> {
  const keys = Number(values.keys);
  const value = 'v'.repeat(Number(values['value-bytes']));
  const server = await startEtcd({ flags: [QUOTA] });
  const client = connect(server.endpoint);
  try {
    for (let first = 0; first < keys * Number(values.versions); first += PUTS_PER_TXN) {
      const puts = Array.from({ length: PUTS_PER_TXN }, (_, i) => {
        const scattered = Math.imul((first + i) % keys, 0x9e3779b1) >>> 0;
        return op.put(`/registry/pods/namespace-${scattered % 200}/pod-${scattered}`, value);
      });
      await client.kv
        .txn()
        .do(...puts)
        .commit();
    }
    await ask(server, 'snapshot', 'save', file);
    return await hashOf(server);
  } finally {
    await client.close();
    await server.stop();
  }
}

async function measure({ server: command, tool, seconds }: Contender): Promise<void> {
  const record = (step: string, ms: number) => seconds.set(step, [...(seconds.get(step) ?? []), ms / 1_000]);
  async function timed<Result>(step: string, work: () => Promise<Result>): Promise<Result> {
    const beganMs = performance.now();
    const result = await work();
    record(step, performance.now() - beganMs);
    return result;
  }
  const own = mkdtempSync(join(folder, 'run-'));
  const [a, b] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flagsOf = (name: 'a' | 'b') => [
    `--name=${name}`,
    `--data-dir=${join(own, name)}`,
    `--initial-advertise-peer-urls=${{ a, b }[name]}`,
    `--initial-cluster=a=${a}${name === 'b' ? `,b=${b}` : ''}`,
  ];
  const start = (name: 'a' | 'b') =>
    startEtcd({
      command,
      flags: [
        ...flagsOf(name),
        QUOTA,
        `--listen-peer-urls=${{ a, b }[name]}`,
        '--initial-cluster-state=existing',
      ],
    });

  await timed('snapshot status', () => run(tool, 'snapshot', 'status', file));
  const first = await timed('restore, until it serves', async () => {
    await timed('snapshot restore', () => run(tool, 'snapshot', 'restore', file, ...flagsOf('a')));
    return start('a');
  });
  equal(await timed('endpoint hashkv', () => hashOf(first)), originalHash);
  await timed('snapshot save', () => ask(first, 'snapshot', 'save', join(own, 'saved.db')));
  await timed('defrag', () => ask(first, 'defrag'));
  await ask(first, 'member', 'add', 'b', `--peer-urls=${b}`);
  const second = await start('b');
  // From the logs, because etcd may wait for several seconds more until it serves.
  const began = loggedAtMs(second, /receiving (a|database) snapshot/);
  record('a new member takes a snapshot in', loggedAtMs(second, /(installed a|applied) snapshot/) - began);
  equal(await hashOf(second), originalHash);
  await Promise.all([first.stop(), second.stop()]);
  rmSync(own, { recursive: true });
}

function print(): void {
  console.log(
    `A file of ${Math.round(statSync(file).size / 1e6)} MB. Seconds, medians of ${values.repeats}.\n`,
  );
  console.log(`| step | ${contenders.map(({ name }) => name).join(' | ')} | speed against etcd |`);
  console.log(`|---|${'---:|'.repeat(contenders.length + 1)}`);
  for (const step of contenders[0]!.seconds.keys()) {
    const row = contenders.map(({ seconds }) => median(seconds.get(step)!));
    console.log(
      `| ${step} | ${row.map((sec) => sec.toFixed(2)).join(' | ')} | ${(row[1]! / row[0]!).toFixed(2)}x |`,
    );
  }
}
