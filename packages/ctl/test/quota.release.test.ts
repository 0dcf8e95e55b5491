/** `quota` and `limit` on a real server: what they print, whom they stop, and what they survive. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, connect, prefix } from '@quorate/client';
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { etcdctl, etcdutl, ours } from './harness.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-quota-'));
const BACKUP = join(folder, 'backup');
const USERS = ['root', 'noisy', 'calm', 'slow'] as const;
const clients = {} as Record<(typeof USERS)[number], Client>;
let server: ServerProcess;

async function ctl(line: string, { endpoint } = server, user = 'root') {
  const env = {
    ETCDCTL_ENDPOINTS: endpoint,
    ETCDCTL_COMMAND_TIMEOUT: '60s',
    ETCDCTL_USER: `${user}:${user}`,
  };
  const outcome = await ours({ args: line.split(' '), env });
  return { ...outcome, stdout: Buffer.from(outcome.stdout, 'latin1').toString() };
}

async function output(line: string, at = server): Promise<string> {
  const { code, stdout, stderr } = await ctl(line, at);
  expect(code, stderr).toBe(0);
  return stdout;
}

function clientOf(name: string, { endpoint } = server): Client {
  return connect({ endpoints: endpoint, auth: { username: name, password: name }, callTimeoutMs: 60_000 });
}

async function started(start: typeof startQuorate, name: string): Promise<ServerProcess> {
  const other = await start({ dataDirectory: join(folder, name) });
  onTestFinished(async () => void (await other.stop()));
  return other;
}

beforeAll(async () => {
  server = await startQuorate({
    flags: [
      `--quota-backend-bytes=${64 << 20}`,
      '--bcrypt-cost=4',
      '--enable-v2',
      '--transport-threads=2',
      `--backup-to=${BACKUP}`,
    ],
  });
  await using admin = connect({ endpoints: server.endpoint, callTimeoutMs: 60_000 });
  for (const name of USERS) {
    await admin.auth.addUser(name, name);
    await admin.auth.addRole(name);
    await admin.auth.grantRole(name, name);
    if (name !== 'root') await admin.auth.grantPermission(name, 'readwrite', prefix(`${name}/`));
    clients[name] = clientOf(name);
  }
  await admin.auth.grantPermission('slow', 'readwrite', prefix('_v2/'));
  await admin.auth.grantPermission('slow', 'readwrite', prefix('/quorate/'));
  await admin.auth.enable();
  // A new cluster refuses this until it has agreed on its feature level.
  await vi.waitFor(() => output('quota set noisy/ --max-bytes 2MB --max-keys 100'), { timeout: 30_000 });
  await output('limit set noisy --max-leases 1 --max-watches 1');
  await clients.noisy.lease.grant(3_600);
});

afterAll(async () => {
  await Promise.all(Object.values(clients).map((client) => client.close()));
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

test('a user who would fill the store is stopped at its quota, and the others are unharmed', async () => {
  const { noisy, calm, root } = clients;
  const value = Buffer.alloc(900_000);
  const fill = async (keyOf: (count: number) => string): Promise<void> => {
    for (let count = 0; count < 100; count++) await noisy.kv.put(keyOf(count), value);
  };
  const refusal = { code: 'QUOTA_EXCEEDED', status: 'RESOURCE_EXHAUSTED', outcomeUnknown: false };
  await expect(fill((count) => `noisy/${count}`)).rejects.toMatchObject({
    ...refusal,
    message: 'quota exceeded: the prefix "noisy/" may hold 2000000 bytes',
  });
  await expect(fill(() => 'noisy/0')).rejects.toMatchObject(refusal);
  await calm.kv.put('calm/key', value, { lease: (await calm.lease.grant(3_600)).id });
  expect(await output('alarm list')).toBe('');
  expect(await output('quota list')).toMatch(/noisy\/ │ 2 of 100 │ 1.8 MB of 2.0 MB │ 18 MB of 19 MB/);
  expect((await ctl('quota list', server, 'calm')).stderr).toContain('permission denied');
  await noisy.kv.delete(prefix('noisy/'));
  await output(`compaction ${(await root.maintenance.status()).header.revision}`);
  await noisy.kv.put('noisy/0', 'again');
  expect(JSON.parse(await output('quota list noisy/ -w json-text')).quotas).toMatchObject([
    { prefix: 'noisy/', keys: 1, liveBytes: 12, historyBytes: 0 },
  ]);
});

test('a watch beyond the limit ends with its reason', async () => {
  await using first = clients.noisy.watch('noisy/a');
  await first.created;
  await expect(clients.noisy.watch('noisy/b').created).rejects.toMatchObject({ code: 'USER_LIMIT_REACHED' });
});

test('the SDK repeats the writes that a limit refuses, and each takes effect once', async () => {
  await output('limit set slow --calls-per-sec 20');
  await Promise.all(Array.from({ length: 50 }, () => clients.slow.kv.put('slow/counted', '')));
  expect((await clients.root.kv.get('slow/counted'))?.version).toBe(50);
});

test.skipIf(findEtcd() === null)("etcd's Go client repeats a refused write too", async () => {
  await output('limit set slow --bytes-per-sec 1000');
  // The debt lasts for two seconds, of which a call waits only the last.
  await clients.slow.kv.put('slow/debt', Buffer.alloc(3_000));
  const env = { ETCDCTL_ENDPOINTS: server.endpoint, ETCDCTL_USER: 'slow:slow' };
  const args = ['put', 'slow/go', 'v', '--command-timeout=60s', '--dial-timeout=60s'];
  expect(await etcdctl({ args, env })).toMatchObject({ code: 0, stdout: 'OK\n' });
});

test('a limit holds for every way in', async () => {
  const { slow, root } = clients;
  await root.kv.put('slow/large', Buffer.alloc(100_000));
  const token = await root.auth.authenticate('slow', 'slow');
  await output('limit set slow --bytes-per-sec 1');
  // After this answer, the user is in debt for a day.
  await slow.kv.get('slow/large');
  const text = 'may have 1 bytes a second';
  const http = async (path: string, authorization: string, body?: string) => {
    const init = { method: body === undefined ? 'GET' : 'POST', headers: { authorization }, body };
    return (await fetch(`http://${server.endpoint}${path}`, init)).text();
  };
  expect(await http('/v3/kv/range', token, JSON.stringify({ key: btoa('slow/large') }))).toContain(text);
  expect(await http('/counters/visits', token)).toContain(text);
  expect(await http('/v2/keys/a', `Basic ${btoa('slow:slow')}`)).toContain(text);
  // The SDK's call takes the pipeline, and that of ctl a stream of its own.
  const [viaSdk, viaCtl] = await Promise.all([
    slow.kv.get('slow/large').catch((error) => error.message),
    ctl('get slow/large', server, 'slow'),
  ]);
  expect(viaSdk).toContain(text);
  expect(viaCtl.stderr).toContain(text);
  expect(await output('limit delete slow')).toBe('Limits of slow deleted\n');
  await slow.kv.get('slow/large');
});

test.each([
  ['quota set a/', 'needs --max-bytes'],
  ['quota set a/ --max-bytes 1,5GB', 'must be a size such as'],
  ['quota set a/ --max-keys=-1', 'out of range'],
  ['quota delete a/', 'the prefix has no quota'],
  ['limit set nobody --max-leases 1', 'user name not found'],
])('%s fails', async (line, message) => {
  const { code, stderr } = await ctl(line);
  expect(stderr).toContain(message);
  expect(code).not.toBe(0);
});

const listings = async (at = server) => [
  await output('quota list -w json', at),
  await output('limit list', at),
];

test('a snapshot and a backup keep quotas, their usage and limits', async () => {
  await clients.noisy.kv.put('noisy/kept', 'value');
  const { revision } = (await clients.noisy.kv.put('noisy/kept', 'again')).header;
  const expected = await listings();
  await output(`snapshot save ${folder}/ours.db`);
  await output(`snapshot restore ${folder}/ours.db --data-dir ${folder}/from-snapshot`);
  const restore = `backup restore ${BACKUP} --to-revision ${revision} --data-dir ${folder}/from-backup`;
  await expect.poll(async () => (await ctl(restore)).code, { interval: 500 }).toBe(0);
  for (const name of ['from-snapshot', 'from-backup'])
    expect(await listings(await started(startQuorate, name)), name).toEqual(expected);
});

test.skipIf(findEtcd() === null)(
  'etcd reads such a snapshot, and what it changes is counted again',
  async () => {
    await output(`snapshot save ${folder}/for-etcd.db`);
    const args = ['snapshot', 'restore', `${folder}/for-etcd.db`, '--data-dir', `${folder}/etcd`];
    expect((await etcdutl({ args })).code).toBe(0);
    const etcd = await started(startEtcd, 'etcd');
    expect((await ctl('quota list', etcd)).stderr).toContain('this server has no quotas for prefixes');
    expect((await ctl('limit list', etcd)).stderr).toContain('this server has no limits for users');
    await using theirs = clientOf('root', etcd);
    await theirs.kv.delete(prefix('noisy/'));
    await theirs.kv.put('noisy/etcd', 'v');
    for (const id of await theirs.lease.list()) await theirs.lease.revoke(id);
    await output(`snapshot save ${folder}/etcd.db`, etcd);
    await output(`snapshot restore ${folder}/etcd.db --data-dir ${folder}/from-etcd`);
    await using back = clientOf('root', await started(startQuorate, 'from-etcd'));
    await expect
      .poll(() => back.quotas.list())
      .toMatchObject([{ keys: 1, liveBytes: 11, isCounting: false }]);
    expect(await back.limits.get('noisy')).toMatchObject({ maxLeases: 1, leases: 0 });
  },
);
