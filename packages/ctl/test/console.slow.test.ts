/** `ctl console`, in front of a member that wants a client certificate and takes its name as the user. */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { connect, op, prefix } from '@quorate/client';
import { connect as connectAsPage } from '@quorate/client/web';
import { freePorts, TestCertificate } from '@quorate/testing';
import { startQuorate } from 'quorate';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { run } from '../src/index.ts';
import { ours } from './harness.ts';

const stack = new AsyncDisposableStack();
afterAll(() => stack.disposeAsync());
/** With the secret, and without `/console/`. */
let base: string;
let readOnlyBase: string;

beforeAll(async () => {
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), 'ctl-console-')), (path) =>
    rmSync(path, { recursive: true }),
  );
  const ca = TestCertificate.authority(folder, 'ca');
  const [member, user] = [ca.issue('root'), ca.issue('reader')];
  const endpoint = `https://127.0.0.1:${(await freePorts(1))[0]}`;
  const flags = {
    'cert-file': member.certFile,
    'key-file': member.keyFile,
    'trusted-ca-file': ca.certFile,
    'client-cert-auth': true,
    'bcrypt-cost': 4,
  };
  stack.adopt(
    await startQuorate({ dataDir: join(folder, 'data'), listenClientUrls: [endpoint], flags }),
    (server) => server.stop(),
  );
  const tls = {
    ca: readFileSync(ca.certFile),
    cert: readFileSync(member.certFile),
    key: readFileSync(member.keyFile),
  };
  const { auth, kv } = stack.use(connect({ endpoints: endpoint, tls, callTimeoutMs: 60_000 }));
  await kv.put('/open/key', 'value');
  await auth.addRole('open');
  await auth.grantPermission('open', 'read', prefix('/open/'));
  for (const [name, role] of [
    ['reader', 'open'],
    ['root', 'root'],
  ] as const) {
    await auth.addUser(name, 'password');
    await auth.grantRole(name, role);
  }
  await auth.enable();

  const flagsOf = ({ certFile, keyFile }) => [
    `--endpoints=${endpoint}`,
    '--command-timeout=60s',
    `--cacert=${ca.certFile}`,
    `--cert=${certFile}`,
    `--key=${keyFile}`,
  ];
  base = await serve(flagsOf(user));
  readOnlyBase = await serve([...flagsOf(member), '--read-only']);
}, 120_000);

async function serve(flags: string[]): Promise<string> {
  const printed = Promise.withResolvers<string>();
  const interrupt = new AbortController();
  const ended = run(['console', ...flags], {
    stdin: Readable.from([]),
    env: {},
    interrupt: interrupt.signal,
    stdout: (line) => printed.resolve(String(line)),
    stderr: (text) => printed.reject(new Error(text)),
  });
  stack.defer(async () => {
    interrupt.abort();
    expect(await ended).toBe(0);
  });
  return (await printed.promise).replace('/console/\n', '');
}

test("the page has the rights of the certificate's user, or those of whoever logs in on it", async () => {
  expect(await (await fetch(`${base}/console/site.json`)).json()).toMatchObject({ user: 'reader' });
  const options = { endpoints: base, callTimeoutMs: 60_000 };
  await using reader = connectAsPage(options);
  await using root = connectAsPage({ ...options, auth: { username: 'root', password: 'password' } });
  await expect(reader.kv.put('/open/key', 'refused')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  const { header } = await root.kv.put('/open/key', 'changed');
  for (const client of [reader, root]) {
    await using watch = client.watch('/open/key', { startRevision: header.revision });
    expect((await watch.events().next()).value?.kv.text).toBe('changed');
  }
  const metrics = await fetch(`${base}/members/${header.memberId.toString(16)}/metrics`);
  expect(await metrics.text()).toContain('etcd_server_has_leader');
});

test('with --read-only, even root can only read', async () => {
  expect(await (await fetch(`${readOnlyBase}/console/site.json`)).json()).toMatchObject({ isReadOnly: true });
  await using root = connectAsPage({ endpoints: readOnlyBase, callTimeoutMs: 60_000 });
  const changes = [
    () => root.kv.put('/open/key', 'refused'),
    () => root.kv.txn().else(op.delete('/open/key')).commit(),
    () => root.lease.grant(60),
    () => root.maintenance.disarm({ memberId: 1n, kind: 'NOSPACE' }),
    () => root.auth.disable(),
  ];
  for (const change of changes) await expect(change()).rejects.toThrow('read-only');
  expect((await root.kv.txn().do(op.get('/open/key')).commit()).responses).toHaveLength(1);
  expect(await root.maintenance.alarms()).toEqual([]);
});

test('it is on loopback, and refuses a request without the secret, from another page, or to another name', async () => {
  const { origin, hostname } = new URL(base);
  expect(hostname).toBe('127.0.0.1');
  const status = async (url: string, headers: Record<string, string> = {}) => {
    const [response] = await once(get(url, { headers, agent: false }), 'response');
    return response.resume().statusCode;
  };
  const upgrade = { connection: 'upgrade', upgrade: 'websocket' };
  const refused = await Promise.all([
    status(`${origin}/console/`),
    status(`${origin}/${'x'.repeat(32)}/console/`),
    status(`${origin}/v3/watch`, upgrade),
    status(`${base}/console/`, { origin: 'http://127.0.0.1:1' }),
    status(`${base}/v3/watch`, { ...upgrade, origin: 'http://page.example' }),
    status(`${base}/console/`, { host: 'rebound.example' }),
  ]);
  expect(new Set(refused)).toEqual(new Set([403]));
  expect(await status(`${base}/console/`, { origin })).toBe(200);
});

test('it ends with the cause if the cluster cannot be reached', async () => {
  const [port] = await freePorts(1);
  const { code, stdout, stderr } = await ours({
    args: ['console', `--endpoints=127.0.0.1:${port}`, '--command-timeout=200ms'],
  });
  expect([code === 0, stdout]).toEqual([false, '']);
  expect(stderr).toMatch(/^Error: /);
});
