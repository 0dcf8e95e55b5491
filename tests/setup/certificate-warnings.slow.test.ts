/** A cluster from `quorate init` says in time who is about to be locked out. */
import { X509Certificate } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@quorate/testing';
import { beforeAll, expect, test, vi } from 'vitest';
import { readMetrics } from '../../packages/ctl/src/connection/metrics.ts';
import { clientAt, eventually, expectServed, setupProcesses } from '../support/setup-processes.ts';

vi.setConfig({ testTimeout: 300_000 });
const { top, quorate, ctl, issued } = setupProcesses();
const [port, peerPort, invitePort] = await freePorts(3);
let member: ReturnType<typeof quorate>;

async function run(line) {
  const { code, stdout, stderr } = await ctl('a', `--command-timeout=60s ${line}`);
  expect(code, stderr).toBe(0);
  return stdout;
}

async function issue(user, folder, validFor = '8760h') {
  await run(`cert issue ${user} --out=${top}/${folder} --valid-for=${validFor}`);
  return issued(folder);
}

const findings = async () => (await ctl('a', 'doctor')).stdout.match(/^\w+ +certificates.*/gm).join('\n');
const listed = async () => JSON.parse(await run('cert list -w json')).certificates;

beforeAll(async () => {
  const ports = [`--client-port=${port}`, `--peer-port=${peerPort}`, `--invite-port=${invitePort}`];
  const first = quorate('a', 'init', '--host=127.0.0.1', '--members=2', ...ports);
  await first.joinCommands();
  await first.kill();
  appendFileSync(join(top, 'a/quorate.yaml'), 'transport-threads: 1\n');
  member = quorate('a', '--config-file', join(top, 'a/quorate.yaml'));
  await eventually(() => run('settings set audit-log writes'));
  await run('user add shop --no-password');
}, 300_000);

test('doctor, a metric and the log name a user whose last certificate ends soon', async () => {
  const tls = await issue('shop', 'short', '48h');
  expect(await findings()).toMatch(/^warning .* last certificate of the user shop ends at/);
  const endSec = new X509Certificate(tls.cert).validToDate / 1000;
  expect(await readMetrics(`https://127.0.0.1:${port}`, tls)).toContain(
    `quorate_user_certificate_expiry_timestamp_seconds{user="shop"} ${endSec}\n`,
  );
  await member.says(/"user":"shop".*the last certificate of a user ends/);
  await issue('shop', 'long');
  expect(await findings()).toMatch(/^ok/);
});

test('the log names the user whose certificate has ended', async () => {
  await expectServed(port, await issue('shop', 'brief', '1s'), false);
  await member.says(/CERT_HAS_EXPIRED","user":"shop"/);
});

test('the list says who issued a certificate and when, and the audit log which was revoked', async () => {
  const beforeMs = Date.now() - 1000;
  await run('user add till --no-password');
  await issue('till', 'till');
  await run(`cert revoke --file=${top}/till/client.crt`);
  const row = (await listed()).find(({ user }) => user === 'till');
  expect(row).toMatchObject({ state: 'revoked', issuedBy: 'root' });
  expect(Date.parse(row.issued)).toBeGreaterThanOrEqual(beforeMs);
  await eventually(() =>
    expect(readFileSync(join(top, 'a/data/audit.log'), 'utf8')).toContain(
      `"revoked":[{"id":"${row.id}","user":"till"}]`,
    ),
  );
});

test('no certificate outlasts its authority', async () => {
  const { cert, ca } = await issue('shop', 'century', '800000h');
  expect(new X509Certificate(cert).validTo).toBe(new X509Certificate(ca).validTo);
});

test('the end of a rotation names the clients that it would cut off, and doctor reports it until then', async () => {
  const old = clientAt(port, issued('long'));
  await old.maintenance.status();
  await run('cert rotate-ca');
  await issue('shop', 'next');
  expect(await ctl('a', 'cert rotate-ca --finish')).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/would be cut off: shop from 127\.0\.0\.1\.\n.*--yes/),
  });
  await old.maintenance.status();
  expect(await findings()).toMatch(/^warning .*rotation of the authorities is unfinished/);
  old.close();
  await clientAt(port, issued('next')).maintenance.status();
  await eventually(() => run('cert rotate-ca --finish'));
  expect(await findings()).toMatch(/^ok/);
});
