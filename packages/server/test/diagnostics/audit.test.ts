/** The audit log and the line of a slow request, in virtual time. */
import { PutRequest, RangeRequest } from '@quorate/proto';
import { expect, test } from 'vitest';
import { AuditLog } from '../../src/diagnostics/audit-log.ts';
import { RequestMonitor } from '../../src/diagnostics/request-monitor.ts';
import { Auth, KV, Lease, READWRITE, SecuredCluster, Watch } from '../auth/secured-cluster.ts';
import { callBytes } from '../support/direct-calls.ts';

const bytes = (text) => Buffer.from(text);

async function audited({ withReads = false, config = {} } = {}) {
  const cluster = await SecuredCluster.start(1, 1, config);
  await cluster.addUser('ann', { 'ann/..ann0': READWRITE });
  const file = { text: '', gate: async () => {} };
  const append = async (text) => {
    await file.gate();
    file.text += text;
  };
  const log = new AuditLog(cluster.entry, append, withReads);
  cluster.services().calls.add(log);
  const lines = async () => {
    await cluster.pass(3_000);
    return file.text
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  };
  return { cluster, file, log, lines };
}

test('it has writes, denials, logins and administration, and no value, password or token', async () => {
  const { cluster, file, lines } = await audited();
  const [key, value] = [bytes('ann/\x1b\x9b\u202e'), bytes('TOP-SECRET')];
  await cluster.as('ann', KV.Put, { key, value });
  await cluster.as('ann', KV.Range, { key });
  await cluster.as('ann', KV.Txn, {
    compare: [{ key, target: 3, value }],
    success: [{ requestDeleteRange: { key } }],
  });
  await cluster.as('ann', Lease.LeaseGrant, { ID: 5, TTL: 60 });
  await cluster.as('ann', KV.Range, { key: bytes('bob/'), rangeEnd: bytes('bob0') }).catch(() => {});
  cluster.stream('ann', Watch, [{ createRequest: { key: bytes('bob/w') } }]);
  await cluster.pass(100);
  await cluster.as('forger', KV.Put, { key, value }).catch(() => {});
  await cluster.logIn('ann', 'TOP-SECRET').catch(() => {});
  await cluster.root(Auth.UserChangePassword, { name: 'ann', password: 'TOP-SECRET' });
  await cluster.logIn('ann', 'TOP-SECRET');
  const shown = 'ann/\\x1b\\xc2\\x9b\\xe2\\x80\\xae';
  const denied = { kind: 'denial', user: 'ann', error: 'PERMISSION_DENIED' };
  expect(await lines()).toMatchObject([
    {
      kind: 'write',
      method: KV.Put.path,
      user: 'ann',
      address: 'test',
      keys: [{ write: shown }],
      revision: 2,
    },
    { kind: 'write', keys: [{ write: shown }, { read: shown }], status: 'OK', succeeded: true, revision: 3 },
    { kind: 'write', request: { ID: '5', TTL: '60' }, lease: '5' },
    { ...denied, keys: [{ read: 'bob/', 'range-end': 'bob0' }] },
    { ...denied, method: Watch.path, keys: [{ read: 'bob/w' }] },
    { kind: 'denial', user: '', error: 'INVALID_AUTH_TOKEN' },
    { kind: 'denial', request: { name: 'ann' }, error: 'AUTH_FAILED' },
    { kind: 'admin', user: 'root', request: { name: 'ann' }, status: 'OK' },
    { kind: 'login', request: { name: 'ann' }, status: 'OK' },
  ]);
  for (const secret of ['TOP-SECRET', ...cluster.tokens.values()]) expect(file.text).not.toContain(secret);
  expect(file.text).toMatch(/^[ -~\n]*$/);
});

test('reads are added on request', async () => {
  const { cluster, lines } = await audited({ withReads: true });
  await cluster.as('ann', KV.Range, { key: bytes('ann/k') });
  cluster.stream('ann', Watch, [{ createRequest: { key: bytes('ann/w') } }]);
  expect(await lines()).toMatchObject([
    { kind: 'read', user: 'ann', keys: [{ read: 'ann/k' }] },
    { kind: 'read', user: 'ann', keys: [{ read: 'ann/w' }] },
  ]);
});

test.each(['hangs', 'fails'])(
  'while its file %s, calls go on, and it then says how much is missing',
  async (how) => {
    const { cluster, file, log, lines } = await audited({
      withReads: true,
      config: { memoryBytes: 128 << 20 },
    });
    const { promise, resolve } = Promise.withResolvers();
    file.gate = () => (how === 'hangs' ? promise : Promise.reject(new Error('no space left')));
    const request = { key: bytes(`ann/${'k'.repeat(1_000)}`), serializable: true };
    for (let round = 0; round < 3; round++) {
      await cluster.until(
        Promise.all(Array.from({ length: 500 }, () => cluster.begin('ann', KV.Range, request))),
      );
      await cluster.pass(1_500);
    }
    file.gate = async () => {};
    resolve();
    const written = await lines();
    const lost = written.reduce((sum, line) => sum + (line.kind === 'lost' ? line.lines : 0), 0);
    expect(lost).toBeGreaterThan(0);
    expect(lost).toBe(log.lostTotal);
    expect(written.filter(({ kind }) => kind === 'read')).toHaveLength(1_500 - lost);
    expect(cluster.entry.memory.audit_log.heldBytes).toBe(0);
  },
);

test('the line of a slow request names its user and its prefix', async () => {
  const { cluster } = await audited();
  const { handlers, calls } = cluster.services();
  const monitor = new RequestMonitor(cluster.entry, handlers, 300, null, (call) => calls.userOf(call));
  const key = bytes('ann/jobs/1');
  for (const [{ path }, request] of [
    [KV.Put, PutRequest.encode({ key })],
    [KV.Range, RangeRequest.encode({ key, rangeEnd: bytes('ann0') })],
  ]) {
    let seen: unknown;
    const handle = (borrowed, call) => {
      seen = call;
      monitor.handlers.get(path).handle(borrowed, call);
    };
    await cluster.until(
      callBytes(new Map([[path, { kind: 'unary', handle }]]), path, request, cluster.headersOf('ann')),
    );
    monitor.callEnded(path, 0, 1_000, seen);
    const { fields } = cluster.env.logged.findLast(({ message }) => message === 'slow request');
    expect(fields).toMatchObject({ method: path, user: 'ann', prefix: 'ann/jobs/' });
  }
});
