/** Users and roles are mirrored in memory, so only a restart or a snapshot shows what was written. */
import { beforeEach, expect, it } from 'vitest';
import { AuthStore } from '../../src/auth/auth-store.ts';
import { authorize } from '../../src/auth/authorize.ts';
import { NO_PASSWORD_ID, read } from '../../src/operation/access.ts';
import { Auth, READ, SecuredCluster, WRITE } from './secured-cluster.ts';

let cluster: SecuredCluster;
beforeEach(async () => {
  cluster = await SecuredCluster.start();
  await cluster.addUser('ann', { a: READ, b: WRITE });
  await cluster.addUser('bob', { c: READ });
});

const contentOf = ({ isEnabled, revision, users, roles }: AuthStore) => ({
  isEnabled,
  revision,
  users,
  roles,
});

/** By certificate, which needs no token and so outlasts every change. */
const annReads = (auth: AuthStore) =>
  authorize({ auth, store: cluster.entry.store }, { user: 'ann', passwordId: NO_PASSWORD_ID }, [
    read(Buffer.from('a')),
  ]);

const CHANGES: [string, string | null, () => Promise<unknown>][] = [
  ['a new password', null, () => cluster.root(Auth.UserChangePassword, { name: 'ann', password: 'new' })],
  ['disabling', null, () => cluster.root(Auth.AuthDisable, {})],
  ['a revocation', 'PERMISSION_DENIED', () => cluster.revoke('ann', 'a')],
  ['the end of a user', 'PERMISSION_DENIED', () => cluster.root(Auth.UserDelete, { name: 'ann' })],
  ['the end of a role', 'PERMISSION_DENIED', () => cluster.root(Auth.RoleDelete, { role: 'ann' })],
];

it.each(CHANGES)('%s holds at once, after a restart and after a snapshot', async (_, verdict, change) => {
  const { auth, store } = cluster.entry;
  const lagging = new AuthStore(store);
  expect([annReads(auth), annReads(lagging)]).toEqual([null, null]);
  await change();
  lagging.reload();
  for (const mirror of [auth, new AuthStore(store), lagging]) {
    expect(contentOf(mirror)).toEqual(contentOf(auth));
    expect(annReads(mirror)).toBe(verdict);
  }
});
