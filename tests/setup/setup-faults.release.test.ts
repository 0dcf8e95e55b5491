/** `quorate init` and `quorate pod` with lost data, a full store or changed settings. */
import { randomBytes } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Pki } from '@quorate/server/pki';
import { freePorts } from '@quorate/testing';
import { beforeAll, describe, expect, test } from 'vitest';
import { setupProcesses } from '../support/setup-processes.ts';

const { top, quorate, ctl } = setupProcesses();
const ports = await freePorts(8);

describe('a member from init', () => {
  const place = (name, at) => [
    '--host=127.0.0.1',
    `--name=${name}`,
    `--client-port=${ports[at]}`,
    `--peer-port=${ports[at + 1]}`,
  ];
  const configFile = (name) => join(top, name, 'quorate.yaml');
  let founder: ReturnType<typeof quorate>;
  beforeAll(async () => {
    founder = quorate('a', 'init', '--members=1', ...place('a', 0));
    await founder.says(/authentication is on/);
  }, 120_000);

  test('passes its retention and its quota on to a member that it invites', async () => {
    writeFileSync(configFile('a'), readFileSync(configFile('a'), 'utf8').replace('"24h"', '"720h"'));
    appendFileSync(configFile('a'), 'quota-backend-bytes: 6000000000\n');
    const command = await quorate('a', 'invite', `--invite-port=${ports[4]}`).says(/join 127.*(?=\n)/);
    await quorate('b', ...command.split(' '), ...place('b', 2)).says(/joined the cluster as a voter/);
    expect(readFileSync(configFile('b'), 'utf8')).toContain('auto-compaction-retention: "720h"\n');
    expect(readFileSync(configFile('b'), 'utf8')).toContain('quota-backend-bytes: 6000000000\n');
  });

  test('founds no second cluster after it has lost its data', async () => {
    await ctl('a', `snapshot save ${top}/a.db`);
    await founder.kill();
    rmSync(join(top, 'a/data'), { recursive: true });
    const again = quorate('a', '--config-file', configFile('a'));
    expect(await again.says(/holds no data|serving client requests/)).toBe('holds no data');
    expect((await again.ended).code).toBe(1);
  });

  test('starts on a restored backup only if it is forced to', async () => {
    const peerUrl = `https://127.0.0.1:${ports[1]}`;
    const own = `--name=a --initial-cluster=a=${peerUrl} --initial-advertise-peer-urls=${peerUrl}`;
    await ctl('a', `snapshot restore ${top}/a.db --data-dir=${top}/a/data ${own}`);
    const outcome = /in the place of a member|ready to serve/;
    expect(await quorate('a', '--config-file', configFile('a')).says(outcome)).toBe(
      'in the place of a member',
    );
    await quorate('a', '--config-file', configFile('a'), '--force-new-cluster').says(
      /serving client requests/,
    );
    await expect.poll(async () => (await ctl('a', 'put key value')).stdout, { timeout: 60_000 }).toBe('OK\n');
  });
});

describe('pods', () => {
  const set = [
    '--hosts=127.0.78.1{n}',
    '--replicas=2',
    `--authority-dir=${top}/pki`,
    `--client-port=${ports[5]}`,
    `--peer-port=${ports[6]}`,
  ];
  const start = (n) =>
    quorate(
      `p-${n}`,
      'pod',
      ...set,
      `--name=p-${n}`,
      `--key-dir=${top}/tmp-${n}`,
      `--metrics-port=${ports[7]}`,
      '--flag=quota-backend-bytes=1',
    );
  let first: ReturnType<typeof quorate>;
  beforeAll(async () => {
    await new Pki(top, { wallMs: Date.now, randomBytes }).create('authority', [], null);
    first = start(0);
    await start(1).says(/joined the cluster as a voter/);
    await first.says(/authentication is on/);
  }, 240_000);

  test('a full store does not hold up an upgrade, which may be the one that raises its quota', async () => {
    const job = quorate('resize', 'resize', ...set, '--former-replicas=2');
    expect((await job.ended).code).toBe(0);
  });

  test('nothing may take away the certificates for root that pods and jobs make from the Secret', async () => {
    expect((await ctl('p-0', 'cert rotate-ca')).stderr).toContain('kept in a Secret');
    expect((await ctl('p-0', 'cert revoke root')).stderr).toContain('revoke by id or by file');
  });

  test('the first founds no second cluster after its data folder was emptied', async () => {
    await first.kill();
    rmSync(join(top, 'p-0/data'), { recursive: true });
    mkdirSync(join(top, 'p-0/data'));
    expect(await start(0).says(/Waiting for the cluster|starting quorate/)).toBe('Waiting for the cluster');
  });
});
