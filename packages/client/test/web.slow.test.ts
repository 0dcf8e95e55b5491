/** The client for browsers, bundled as for a page and run where there is nothing of Node. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { findEtcd, freePorts, startEtcd, startQuorate } from '@quorate/testing';
import { build } from 'tsup';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';

let web: typeof import('../src/web.ts');

beforeAll(async () => {
  const outDir = mkdtempSync(join(tmpdir(), 'quorate-web-'));
  await build({
    config: false,
    silent: true,
    entry: [join(import.meta.dirname, '../src/web.ts')],
    outDir,
    outExtension: () => ({ js: '.js' }),
    format: 'iife',
    globalName: 'web',
    platform: 'browser',
    target: 'esnext',
    noExternal: [/./],
    esbuildOptions: (options) => {
      options.conditions = ['@quorate/source'];
    },
  });
  const code = readFileSync(join(outDir, 'web.js'), 'utf8');
  rmSync(outDir, { recursive: true });
  const hidden = ['Buffer', 'process', 'global', 'require', 'setImmediate'];
  web = compileFunction(`${code}; return web;`, ['globalThis', 'self', ...hidden])({}, {});
});

const servers = [{ name: 'Quorate', start: startQuorate }];
if (findEtcd() !== null) servers.push({ name: 'etcd', start: startEtcd });

describe.each(servers)('against $name', ({ start }) => {
  test('keys, locks, snapshots and errors, as a user; a watch outlasts a restart', async () => {
    const { compare, connect, lock, op, openLeaseSession, prefix } = web;
    const dataDirectory = mkdtempSync(join(tmpdir(), 'quorate-web-data-'));
    const [clientPort] = (await freePorts(1)) as [number];
    const options = { clientPort, dataDirectory, flags: ['--bcrypt-cost=4'] };
    let server = await start(options);
    onTestFinished(async () => {
      await server.stop();
      rmSync(dataDirectory, { recursive: true, force: true });
    });
    const password = 'pässword';
    const patient = { callTimeoutMs: 60_000, connectTimeoutMs: 30_000 };
    await using client = connect({
      endpoints: `http://${server.endpoint}`,
      auth: { username: 'root', password },
      ...patient,
    });
    await client.auth.addUser('root', password);
    await client.auth.grantRole('root', 'root');
    await client.auth.enable();

    const bytes = Uint8Array.of(0, 255, 254);
    await client.kv.put('app/a', bytes);
    expect((await client.kv.get('app/a'))?.value).toEqual(bytes);
    const watch = client.watch(prefix('app/'), { requireLeader: true });
    await watch.created;
    const events = watch.events();
    const txn = await client.kv
      .txn()
      .if(compare.version('app/b', '=', 0))
      .do(op.put('app/b', 'é'), op.delete('app/a'))
      .commit();
    expect(txn).toMatchObject({ succeeded: true, responses: [{ kind: 'put' }, { deleted: 1 }] });
    expect((await events.next()).value).toMatchObject({ type: 'put', kv: { text: 'é' } });
    expect((await events.next()).value).toMatchObject({ type: 'delete', kv: { name: 'app/a' } });
    await expect(client.kv.put('k', 'v', { lease: 1n })).rejects.toMatchObject({
      code: 'LEASE_NOT_FOUND',
      outcomeUnknown: false,
    });
    {
      await using session = await openLeaseSession(client);
      await using held = await lock(session, 'job');
      expect((await client.lease.keepAliveOnce(session.leaseId)).ttlSec).toBe(60);
      expect((await client.kv.txn().if(held.guard).commit()).succeeded).toBe(true);
    }
    expect((await Array.fromAsync(client.maintenance.snapshot())).length).toBeGreaterThan(1);

    await server.end('SIGKILL');
    await expect.poll(() => client.connection.state).toBe('failed');
    await expect(client.kv.put('k', 'v', { timeoutMs: 10 })).rejects.toMatchObject({
      code: 'CONNECTION_FAILED',
      outcomeUnknown: false,
    });
    server = await start(options);
    await client.kv.put('app/c', 'after');
    expect((await events.next()).value?.kv.text).toBe('after');
  });
});
