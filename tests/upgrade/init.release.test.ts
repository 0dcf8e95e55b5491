/**
 * A folder that `quorate init` of release 0.2 made, with certificates that it issued for `app`, `former` and
 * `root`. Their keys protect nothing else. Never make the sample anew.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@quorate/testing';
import { expect, test } from 'vitest';
import { clientAt, eventually, expectServed, probe, setupProcesses } from '../support/setup-processes.ts';
import { FOLDERS } from './contents.ts';

const { top, quorate, ctl, issued, signedBy } = setupProcesses();
const [port, peerPort, ...more] = await freePorts(5);
const configFile = join(top, 'a/quorate.yaml');
let member: ReturnType<typeof quorate>;

async function run(line) {
  const { code, stdout, stderr } = await ctl('a', `--command-timeout=60s ${line}`);
  expect(code, stderr).toBe(0);
  return stdout;
}

test('its member starts, and its certificates work', async () => {
  execFileSync('tar', ['-xzf', join(FOLDERS, 'init-dcebb105.tar.gz'), '-C', top]);
  writeFileSync(configFile, readFileSync(configFile, 'utf8').replaceAll('/tmp/quorate-sample', top));
  member = quorate('a', 'readdress', `--client-port=${port}`, `--peer-port=${peerPort}`);
  await member.says('the cluster knows the new address');
  await eventually(async () => expect(await run('cert list')).toMatch(/root\W+valid/));
  for (const user of ['app', 'former', 'root'])
    expect((await clientAt(port, issued(user)).kv.get('/app/greeting'))?.text).toBe('hello');
});

test('deleting a user ends its certificate, although that is not listed', async () => {
  for (const line of ['user delete former', 'user add former --no-password']) await run(line);
  await expectServed(port, issued('former'), false);
  await run(`cert issue former --out=${top}/former-2`);
  await expectServed(port, issued('former-2'));
});

test("a removed member's folder makes no certificate for root, and after a rotation none at all", async () => {
  const [command] = await quorate('a', 'invite', `--invite-port=${more[0]}`).joinCommands();
  const place = ['--host=127.0.0.1', '--name=b', `--client-port=${more[1]}`, `--peer-port=${more[2]}`];
  await quorate('b', ...command, ...place).says('joined the cluster as a voter');
  const [id] = /^\w+(?=, started, b,)/m.exec(await run('member list'));
  await eventually(() => run(`member remove ${id}`));
  await expectServed(port, await signedBy('b', 'root'), false);

  await eventually(async () => expect(await run('cert rotate-ca')).toContain('new ones for: app, former\n'));
  const open = probe(port, issued('app'));
  expect(await open.isServed).toBe(true);
  await run(`cert issue app --out=${top}/app-2`);
  await run('cert revoke former');
  await run('cert rotate-ca --finish --yes');
  await open.closed;
  await expectServed(port, { ...(await signedBy('b', 'app')), ca: issued('app-2').ca }, false);
});

test('a snapshot keeps what was issued and revoked', async () => {
  await run(`cert issue app --out=${top}/app-3`);
  await run(`cert revoke --file=${top}/app-3/client.crt`);
  await run(`snapshot save ${top}/snapshot.db`);
  await member.kill();
  rmSync(join(top, 'a/data'), { recursive: true });
  const url = `https://127.0.0.1:${peerPort}`;
  const cluster = `--name=a --initial-cluster=a=${url} --initial-advertise-peer-urls=${url}`;
  await run(`snapshot restore ${top}/snapshot.db --data-dir=${top}/a/data ${cluster}`);
  await quorate('a', '--config-file', configFile, '--force-new-cluster').says('ready to serve');
  await expectServed(port, issued('app-2'));
  expect(await probe(port, issued('app-3')).isServed).toBe(false);
});
