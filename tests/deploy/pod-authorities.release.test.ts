/** Where the chart's pods keep the keys of their authorities, and how those are replaced. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@quorate/testing';
import { beforeAll, expect, test } from 'vitest';
import { eventually, setupProcesses } from '../support/setup-processes.ts';

const { top, quorate, ctl } = setupProcesses();
const [clientPort, peerPort, metricsPort] = await freePorts(3);
const pods = [];

/** @param secret the folder that stands for the mounted Secret */
const setOf = (secret) => [
  '--hosts=127.0.79.1{n}',
  '--replicas=2',
  `--authority-dir=${top}/${secret}`,
  `--client-port=${clientPort}`,
  `--peer-port=${peerPort}`,
];

async function replacePod(n, secret) {
  await pods[n]?.kill();
  const tmp = join(top, `tmp-${n}`);
  rmSync(tmp, { recursive: true, force: true });
  const own = [`--name=p-${n}`, `--metrics-port=${metricsPort}`, `--key-dir=${tmp}`];
  pods[n] = quorate(`p-${n}`, 'pod', ...setOf(secret), ...own);
}

const shell = (script) => execFileSync('bash', ['-ec', script], { cwd: top, stdio: 'pipe' });

beforeAll(async () => {
  shell(`mkdir secret; for ca in peer-ca client-ca; do
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$ca -keyout secret/$ca.key -out secret/$ca.crt
  done`);
  // An earlier release kept the keys on the volume.
  mkdirSync(join(top, 'p-1/pki'), { recursive: true });
  writeFileSync(join(top, 'p-1/pki/client-ca.key'), readFileSync(join(top, 'secret/client-ca.key')));
  for (const n of [0, 1]) await replacePod(n, 'secret');
  await pods[1].says(/joined the cluster as a voter/);
  await pods[0].says(/authentication is on/);
}, 240_000);

test('a volume holds no key of an authority or a certificate', () => {
  for (const n of [0, 1]) expect(shell(`find p-${n} -name '*.key'`).toString()).toBe('');
  expect(readdirSync(join(top, 'tmp-1'))).toContain('root.key');
});

test('the steps of the guide replace the authorities, and each pod works with the one before it', async () => {
  const guide = readFileSync(new URL('../../docs/operations/kubernetes.md', import.meta.url), 'utf8');
  const [, commands] = /## Replace the authorities.*?```console\n(.*?)```/s.exec(guide);
  shell(`kubectl() { [ $1 = create ] || cat secret/$file; }\n${commands.replaceAll(/^\$ /gm, '')}`);
  shell('mkdir thief && cp -r old thief/pki');
  expect((await ctl('thief', `cert issue root --out ${top}/stolen`)).stdout).toContain('--cert');
  const asThief = (ca) =>
    ctl(
      'thief',
      `--endpoints https://127.0.79.10:${clientPort} --cacert ${top}/${ca} --cert ${top}/stolen/client.crt --key ${top}/stolen/client.key user list`,
    );
  expect((await asThief('old/client-ca.crt')).stdout).toBe('root\n');

  for (const step of ['1', '2', '3'])
    for (const n of [0, 1]) {
      await replacePod(n, step);
      await pods[n].says(/starting quorate/);
      // With two members, a write needs both.
      await eventually(async () => expect((await ctl(`p-${n}`, `put step ${step}`)).stdout).toBe('OK\n'));
    }
  expect((await asThief('new/client-ca.crt')).stderr).toContain('closed the TLS connection');
}, 240_000);
