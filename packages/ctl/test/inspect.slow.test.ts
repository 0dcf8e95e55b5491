/** history, du, top and `--at` on a real member, and as far as they go on etcd. */
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type Client, connect, isUnsupported, op, prefix } from '@quorate/client';
import { connect as connectWeb } from '@quorate/client/web';
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { run } from '../src/index.ts';
import { ours } from './harness.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-inspect-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const ESCAPES = '\x1b]0;title\x07\x9b2J\u202e\r';
const eventually = (check) => vi.waitFor(check, { timeout: 120_000, interval: 20 });
const lines = (text) =>
  text
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));

async function ctlOf(server, line, env = {}) {
  const args = typeof line === 'string' ? line.split(' ') : line;
  const outcome = await ours({
    args,
    env: { ETCDCTL_ENDPOINTS: server.endpoint, ETCDCTL_COMMAND_TIMEOUT: '60s', ...env },
  });
  return { ...outcome, stdout: Buffer.from(outcome.stdout, 'latin1').toString() };
}

/** Repeats `call` until `work` has ended. */
async function during(work, call) {
  let isOver = false;
  const result = work.finally(() => (isOver = true));
  while (!isOver) await call();
  return result;
}

describe('a member with users', () => {
  const auditFile = join(folder, 'audit.log');
  let server: ServerProcess;
  let root: Client;
  let bob: Client;
  const ctl = (line) => ctlOf(server, line, { ETCDCTL_USER: 'root:secret' });
  const login = (user) =>
    connect({
      endpoints: server.endpoint,
      auth: { username: user, password: 'secret' },
      callTimeoutMs: 60_000,
    });

  beforeAll(async () => {
    const flags = [
      '--quota-backend-bytes=8000000',
      '--bcrypt-cost=4',
      '--auto-disarm=false',
      '--enable-v2',
      `--audit-log-file=${auditFile}`,
    ];
    server = await startQuorate({ flags });
    const setUp = ['root', 'bob', ESCAPES].flatMap((user) => [
      ['user', 'add', user, '--new-user-password=secret'],
      ['user', 'grant-role', user, user === 'root' ? 'root' : 'tenant'],
    ]);
    for (const line of [
      'role add tenant',
      'role grant-permission tenant readwrite apps/ --prefix',
      ...setUp,
      'auth enable',
    ])
      expect(await ctlOf(server, line)).toMatchObject({ code: 0 });
    [root, bob] = [login('root'), login('bob')];
  });
  afterAll(async () => {
    for (const client of [root, bob]) client?.close();
    await server?.stop();
  });

  test('get and diff go back to a time', async () => {
    await root.kv.put('at/k', 'one');
    const [{ origin }] = (await root.inspect.history('at/k')).versions;
    await eventually(() => expect(Date.now()).toBeGreaterThan(origin.time.getTime()));
    await root.kv.put('at/k', 'two');
    const at = origin.time.toISOString();
    expect(await ctl(`get at/k --at ${at}`)).toEqual({ code: 0, stdout: 'at/k\none\n', stderr: '' });
    expect((await ctl(`diff at/ --prefix --at ${at}`)).stdout).toBe('changed at/k\n- one\n+ two\n');
    expect((await ctl(`diff at/k --at 1h --to-time ${at}`)).stdout).toBe('added at/k\n+ one\n');
    for (const flags of ['--at=', '--at=2027-02-30T00:00:00Z', '--at=2027-01-01T00:00:00', '--at=1h --rev=2'])
      expect(await ctl(`get at/k ${flags}`)).toMatchObject({ code: 128, stdout: '' });
  });

  test('names and keys cannot send control sequences', async () => {
    await using client = login(ESCAPES);
    const key = `apps/${ESCAPES}/${ESCAPES}`;
    await client.kv.put(key, 'v');
    await using watch = client.watch(key);
    await watch.created;
    for (const line of [
      ['history', key],
      ['du', 'apps/'],
      ['top', '--once', '--interval=1ms'],
    ])
      for (const format of ['simple', 'json', 'json-text']) {
        const { stdout } = await ctl([...line, '-w', format]);
        if (format !== 'json') expect(stdout).toContain('title');
        expect(stdout.replaceAll('\n', '')).not.toMatch(/[\p{Cc}\p{Cf}]/u);
      }
  });

  test('top redraws until it is interrupted', async () => {
    const interrupt = new AbortController();
    let shown = '';
    const stdout = (text) => {
      shown += text;
      if (shown.split('\x1b[2J').length > 2) interrupt.abort();
    };
    const env = { ETCDCTL_ENDPOINTS: server.endpoint, ETCDCTL_USER: 'root:secret', NO_COLOR: '1' };
    const io = { stdin: Readable.from([]), env, stdout, stderr: stdout, interrupt: interrupt.signal };
    expect(await run(['top', '--interval=10ms'], { ...io, terminal: { stdout: true, stderr: true } })).toBe(
      0,
    );
    expect(shown.match(/\(all, in 10ms\)/g)).toHaveLength(2);
  });

  test('a write through v2 has its author, and its line in the audit log', async () => {
    const put = (password) =>
      fetch(`http://${server.endpoint}/v2/keys/old`, {
        method: 'PUT',
        headers: { authorization: `Basic ${btoa(`root:${password}`)}` },
        body: new URLSearchParams({ value: 'TOP-SECRET' }),
      });
    expect([(await put('secret')).status, (await put('wrong')).status]).toEqual([201, 401]);
    await eventually(() =>
      expect(
        lines(readFileSync(auditFile, 'utf8')).filter(({ method }) => method === 'PUT /v2/keys'),
      ).toMatchObject([
        { kind: 'write', user: 'root', keys: [{ write: '/old' }], status: 'OK' },
        { kind: 'denial', user: '' },
      ]),
    );
    expect(readFileSync(auditFile, 'utf8')).not.toMatch(/secret/i);
    expect(statSync(auditFile).mode & 0o777).toBe(0o600);
    const { kvs } = await root.kv.range(prefix(''), { sortBy: 'mod', order: 'descend', limit: 1 });
    expect((await root.inspect.history(kvs[0].key)).versions[0].origin).toMatchObject({
      user: 'root',
      address: '127.0.0.1',
    });
  });

  test('a user who deletes a key and fills the quota is named, with the prefix, within three commands', async () => {
    await root.kv.put('apps/shop/config', 'v');
    await bob.kv.delete('apps/shop/config');
    let count = 0;
    const put = () => bob.kv.put(`apps/blobs/${count++}`, 'x'.repeat(200_000));
    const flood = async () => {
      while (count < 200) await put();
    };
    await expect(flood()).rejects.toMatchObject({ code: 'NO_SPACE' });

    expect((await ctl('history apps/shop/config')).stdout).toMatch(
      /: deleted, at \S+Z by bob from 127\.0\.0\.1\n$/,
    );
    const { stdout } = await ctl('du apps/');
    expect(stdout).toMatch(/PATH\n.* MB .* apps\/blobs\/\n/);
    expect(stdout).toMatch(/WRITTEN BY\n.* MB .* bob\n/);
    // On a slow machine, a measurement may pass without a call.
    await eventually(async () => {
      const top = await during(ctl('top --once --interval=200ms -w json-text'), () => put().catch(() => {}));
      const [{ users, prefixes }] = lines(top.stdout);
      expect([users[0]?.name, prefixes[0]?.name]).toEqual(['bob', 'apps/blobs/']);
      expect(users[0].errors).toBe(users[0].calls);
    });

    await eventually(() =>
      expect(server.output()).toMatch(/"name":"apps\/blobs\/".*"name":"bob".*what fills/),
    );
    const deletion = { kind: 'write', user: 'bob', keys: [{ write: 'apps/shop/config' }] };
    await eventually(() =>
      expect(lines(readFileSync(auditFile, 'utf8'))).toContainEqual(expect.objectContaining(deletion)),
    );
  });
});

const servers = Object.entries({ quorate: startQuorate, ...(findEtcd() !== null && { etcd: startEtcd }) });

describe.each(servers)('against %s', (name, start) => {
  const isEtcd = name === 'etcd';
  let server: ServerProcess;
  let client: Client;
  beforeAll(async () => {
    server = await start();
    client = connect(server.endpoint);
    const puts = Array.from({ length: 100 }, (_, n) =>
      op.put(`d/many/${n + 100}`, n === 90 ? 'a Needle' : 'v'),
    );
    await client.kv
      .txn()
      .do(...puts)
      .commit();
    for (const value of ['1', '22', 'x'.repeat(2_000)]) await client.kv.put('d/large', value);
  });
  afterAll(async () => {
    client?.close();
    await server?.stop();
  });

  test.each(['gRPC', 'the gateway'])('the SDK gives the same answers over %s', async (transport) => {
    await using own =
      transport === 'gRPC' ? connect(server.endpoint) : connectWeb(`http://${server.endpoint}`);
    const { inspect } = own;
    const plain = (result) => JSON.parse(JSON.stringify(result));
    expect(plain(await inspect.usage('d/', { limit: 1 }))).toMatchObject({
      total: { name: 'd/', keys: 101, liveBytes: 3_114, historyBytes: isEtcd ? null : 17 },
      children: [{ name: 'd/large', keys: 1, liveBytes: 2_007 }],
      more: true,
      largestKeys: [{ name: 'd/large' }],
    });
    const first = await inspect.search(prefix('d/'), 'needle', { limit: 1 });
    expect(plain(first)).toMatchObject({
      matches: [{ kv: { key: 'd/many/190', value: '' }, excerpt: 'a Needle' }],
      scanned: 92,
      remaining: 9,
    });
    expect(await inspect.search(prefix('d/'), 'needle', { from: first.next })).toMatchObject({
      matches: [],
      next: null,
    });
    const page = await inspect.history('d/large', { revision: 4, limit: 1 });
    expect(plain(page)).toMatchObject({ versions: [{ type: 'put', kv: { value: '22' } }], more: true });
    expect(plain(await Array.fromAsync(inspect.children('d/', { after: 'd/large' })))).toEqual([
      { path: 'd/many/', isFolder: true, keys: 100 },
    ]);
    if (isEtcd) expect(await inspect.top().catch(isUnsupported)).toBe(true);
  });

  test('versions come oldest first, however many pages they take', async () => {
    for (const letter of 'abcde') await client.kv.put('paged', letter.repeat(600_000));
    const versions = await Array.fromAsync(client.inspect.versions('paged'));
    expect(versions.map(({ kv }) => kv.text[0]).join('')).toBe('abcde');
  });

  test.runIf(isEtcd)('each command says what is missing', async () => {
    const ctl = (line) => ctlOf(server, line);
    const du = await ctl('du d/');
    expect(du).toMatchObject({ code: 0, stderr: expect.stringContaining('history') });
    expect(du.stdout).toMatch(/ 100 +1.1 kB +\? +d\/many\/\n/);
    expect(await ctl('history d/large')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('no times'),
    });
    expect(await ctl('get d/large --at 1m')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('no times'),
    });
    await eventually(async () => {
      const top = await during(ctl('top --once --interval=100ms -w json-text'), () =>
        client.kv.get('d/large'),
      );
      expect(top.stderr).toContain('only by method');
      expect(lines(top.stdout)).toMatchObject([{ users: null, methods: [{ name: 'KV/Range', errors: 0 }] }]);
    });
  });
});

test('top sees the gets that connection threads would answer by themselves', async () => {
  const server = await startQuorate({ flags: ['--transport-threads=1'] });
  try {
    await using client = connect(server.endpoint);
    await client.kv.put('hot', 'v');
    const get = () => client.kv.get('hot', { serializable: true });
    await eventually(async () => {
      await get();
      expect(await (await fetch(`http://${server.endpoint}/metrics`)).text()).toMatch(
        /cached_gets_total [1-9]/,
      );
    });
    await eventually(async () => {
      const { keys } = await during(client.inspect.top({ durationMs: 500 }), get);
      expect(keys[0]?.calls).toBeGreaterThan(2);
    });
  } finally {
    await server.stop();
  }
});
