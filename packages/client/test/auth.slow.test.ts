/** The Auth API and token renewal against real servers, with both kinds of token. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  type Client,
  type ClientErrorCode,
  type Credentials,
  connect,
  fromKey,
  prefix,
  toText,
} from '../src/index.ts';

const rejects = (work: Promise<unknown>, code: ClientErrorCode) =>
  expect(work).rejects.toMatchObject({ code });
const next = async <T>(items: AsyncIterable<T>): Promise<T> =>
  (await items[Symbol.asyncIterator]().next()).value;

const ROOT = { username: 'root', password: 'secret' };
const ALICE = { username: 'alice', password: 'wonder' };

const servers = [
  { name: 'etcd', start: startEtcd, missing: findEtcd() === null },
  { name: 'quorate', start: startQuorate, missing: false },
];

for (const { name, start, missing } of servers) {
  describe.skipIf(missing).each(['simple', 'jwt'])(`${name} with %s tokens`, (tokens) => {
    let folder: string;
    let server: ServerProcess;
    let root: Client;
    const connectAs = (auth: Credentials): Client => connect({ endpoints: server.endpoint, auth });
    /** Setting a password, even the same one, deletes the user's simple tokens and outdates every JWT. */
    const expireTokens = ({ username, password } = ALICE) => root.auth.changePassword(username, password);

    beforeAll(async () => {
      folder = mkdtempSync(join(tmpdir(), 'client-auth-'));
      const key = join(folder, 'jwt.key');
      writeFileSync(key, 'k'.repeat(32));
      const provider = tokens === 'jwt' ? `jwt,sign-method=HS256,priv-key=${key}` : 'simple';
      server = await start({ flags: ['--bcrypt-cost=4', `--auth-token=${provider}`] });
      // This client starts while authentication is disabled and has to notice when that changes.
      root = connectAs(ROOT);
      await root.auth.addUser(ROOT.username, ROOT.password);
      await root.auth.grantRole('root', 'root');
      await root.auth.enable();
      await root.auth.addUser(ALICE.username, ALICE.password);
      await root.auth.addRole('app');
      await root.auth.grantPermission('app', 'readwrite', prefix('app/'));
      await root.auth.grantRole('alice', 'app');
    });
    afterAll(async () => {
      root?.close();
      await server?.stop();
      rmSync(folder, { recursive: true, force: true });
    });

    test('users, roles and permissions are created, read and removed', async () => {
      const { auth } = root;
      const before = await auth.status();
      await auth.addUser('bob', null);
      await auth.addRole('ops');
      await auth.grantRole('bob', 'ops');
      await auth.grantPermission('ops', 'write', fromKey('z'));
      await auth.grantPermission('ops', 'read', 'a');
      expect(await auth.status()).toMatchObject({ enabled: true, authRevision: before.authRevision + 5 });
      expect(await auth.listUsers()).toEqual(['alice', 'bob', 'root']);
      expect(await auth.listRoles()).toEqual(['app', 'ops']);
      expect(await auth.getUser('bob')).toEqual({ name: 'bob', roles: ['ops'] });
      await expect(auth.authenticate('bob', '')).rejects.toThrow('no password user');
      const { permissions } = await auth.getRole('ops');
      expect(permissions.map(({ access, range }) => [access, toText(range.key), toText(range.end)])).toEqual([
        ['read', 'a', ''],
        ['write', 'z', '\0'],
      ]);
      await rejects(auth.addUser('bob', 'x'), 'USER_ALREADY_EXIST');
      await rejects(auth.addRole('ops'), 'ROLE_ALREADY_EXIST');
      await rejects(auth.deleteUser('root'), 'INVALID_AUTH_MANAGEMENT');

      for (const { range } of permissions) await auth.revokePermission('ops', range);
      await rejects(auth.revokePermission('ops', 'a'), 'PERMISSION_NOT_GRANTED');
      await auth.revokeRole('bob', 'ops');
      await rejects(auth.revokeRole('bob', 'ops'), 'ROLE_NOT_GRANTED');
      await auth.deleteRole('ops');
      await rejects(auth.getRole('ops'), 'ROLE_NOT_FOUND');
      await auth.deleteUser('bob');
      await rejects(auth.getUser('bob'), 'USER_NOT_FOUND');
    });

    test('a wrong password fails calls, watches and keep-alives', async () => {
      await using client = connectAs({ ...ALICE, password: 'wrong' });
      await rejects(client.auth.login(), 'AUTH_FAILED');
      await rejects(client.kv.get('app/k'), 'AUTH_FAILED');
      await rejects(client.watch('app/k').created, 'AUTH_FAILED');
      await rejects(client.lease.keepAlive(1n).lost, 'AUTH_FAILED');
    });

    test('a given token works until it expires and is not renewed', async () => {
      await using client = connectAs({ token: await root.auth.authenticate(ALICE.username, ALICE.password) });
      const { id } = await client.lease.grant(600);
      await client.kv.put('app/fixed', 'v', { lease: id });
      // After a password change the servers reject a JWT with different errors, so outdate it another way.
      await (tokens === 'jwt' ? root.auth.addRole('unrelated') : expireTokens());
      const code = tokens === 'jwt' ? 'AUTH_OLD_REVISION' : 'INVALID_AUTH_TOKEN';
      await rejects(client.kv.put('app/fixed', 'w'), code);
      await rejects(client.watch('app/fixed').created, code);
      // Quorate checks renewals against the current permissions, so an outdated JWT alone does not stop them.
      await expireTokens();
      await expect(client.lease.keepAliveOnce(id)).rejects.toMatchObject({ retry: 'authenticate' });
    });

    test('sem-208 calls renew an expired token, and every write happens once', async () => {
      await using client = connectAs(ALICE);
      await client.auth.login();
      await expireTokens();
      await Promise.all(Array.from({ length: 10 }, () => client.kv.put('app/counted', 'v')));
      await expireTokens();
      expect((await client.kv.get('app/counted'))?.version).toBe(10);
    });

    test('sem-208 watches move to a new token without losing or repeating an event', async () => {
      await using client = connectAs(ALICE);
      const first = client.watch('app/watched');
      await first.created;
      await root.kv.put('app/watched', '1');
      await expireTokens();
      await root.kv.put('app/watched', '2');
      const second = client.watch('app/watched');
      await second.created;
      await rejects(client.watch('private').created, 'PERMISSION_DENIED');
      await root.kv.put('app/watched', '3');
      const events = first.events();
      for (const value of ['1', '2', '3']) expect((await next(events)).kv.text).toBe(value);
      expect((await next(second.events())).kv.text).toBe('3');
    });

    test('sem-208 an open keep-alive stream renews an expired token', async () => {
      await using client = connectAs(ALICE);
      const { id } = await client.lease.grant(600);
      await client.kv.put('app/leased', 'v', { lease: id });
      using keepAlive = client.lease.keepAlive(id);
      await next(keepAlive);
      await expireTokens();
      expect((await client.lease.keepAliveOnce(id)).ttlSec).toBe(600);
      expect(keepAlive.ended).toBe(false);
    });

    test('a lease that the user may not renew fails without ending the others', async () => {
      await using client = connectAs(ALICE);
      for (const id of [1n, 2n, 3n]) await root.lease.grant(600, { id });
      await root.kv.put('private', 'v', { lease: 2n });
      using before = client.lease.keepAlive(1n);
      using denied = client.lease.keepAlive(2n);
      using after = client.lease.keepAlive(3n);
      await rejects(next(denied), 'PERMISSION_DENIED');
      await Promise.all([next(before), next(after)]);
      expect([before.ended, after.ended]).toEqual([false, false]);
    });

    test('sem-208 a snapshot renews an expired token', async () => {
      await expireTokens(ROOT);
      const parts = [];
      for await (const part of root.maintenance.snapshot()) parts.push(part);
      expect(parts.at(-1)?.bytes).toHaveLength(32);
    });

    test('clients without credentials are served once authentication is disabled', async () => {
      await using anonymous = connect(server.endpoint);
      await rejects(anonymous.kv.get('missing'), 'USER_EMPTY');
      await root.auth.disable();
      expect(await anonymous.kv.get('missing')).toBeNull();
      expect((await root.auth.status()).enabled).toBe(false);
    });
  });
}
