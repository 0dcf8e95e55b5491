/** user, role and auth. */
import { posix } from 'node:path';
import { promptPassword } from '../io/prompt.ts';
import { failure } from './errors.ts';
import { connect, expectArguments, print, type Session } from './session.ts';

const USERS = '/v2/auth/users';
const ROLES = '/v2/auth/roles';
const NO_PERMISSIONS = { kv: { read: null, write: null } };

interface Role {
  readonly role: string;
  readonly permissions: { readonly kv: Record<'read' | 'write', readonly string[] | null> };
}

interface User {
  readonly user: string;
  readonly roles?: readonly Role[];
}

export async function setAuth(session: Session, isEnabled: boolean): Promise<void> {
  expectArguments(session, 0);
  await (await connect(session)).call(isEnabled ? 'PUT' : 'DELETE', '/v2/auth/enable');
  print(session, `Authentication ${isEnabled ? 'Enabled' : 'Disabled'}`);
}

export async function userList(session: Session): Promise<void> {
  expectArguments(session, 0);
  const { users } = await (await connect(session)).call<{ users: User[] | null }>('GET', USERS);
  for (const { user } of users ?? []) print(session, user);
}

export async function userGet(session: Session): Promise<void> {
  const name = userOf(session);
  const { user, roles = [] } = await (await connect(session)).call<User>('GET', `${USERS}/${name}`);
  // etcdctl indents the list by one blank for each role.
  print(
    session,
    `User: ${user}`,
    `Roles: ${' '.repeat(roles.length)}${roles.map(({ role }) => role).join(' ')}`,
  );
}

export async function userAdd(session: Session): Promise<void> {
  const [, user = '', password] = /^([^:]*)(?::(.*))?$/s.exec(userOf(session))!;
  await putPassword(session, user, password);
  print(session, `User ${user} created`);
}

export async function userPasswd(session: Session): Promise<void> {
  await putPassword(session, userOf(session), undefined);
  print(session, 'Password updated');
}

export async function userRemove(session: Session): Promise<void> {
  const user = userOf(session);
  await (await connect(session)).call('DELETE', `${USERS}/${user}`);
  print(session, `User ${user} removed`);
}

export async function userEdit(session: Session, verb: 'grant' | 'revoke'): Promise<void> {
  const roles = session.flags.list('roles');
  if (roles.length === 0) throw failure('No roles specified; please use `--roles`');
  const user = userOf(session);
  await (await connect(session)).call('PUT', `${USERS}/${user}`, { user, roles: null, [verb]: roles });
  print(session, `User ${user} updated`);
}

export async function roleList(session: Session): Promise<void> {
  expectArguments(session, 0);
  const { roles } = await (await connect(session)).call<{ roles: Role[] | null }>('GET', ROLES);
  for (const { role } of roles ?? []) print(session, role);
}

export async function roleGet(session: Session): Promise<void> {
  const name = roleOf(session);
  const { role, permissions } = await (await connect(session)).call<Role>('GET', `${ROLES}/${name}`);
  const paths = (kind: 'read' | 'write') => (permissions.kv[kind] ?? []).map((path) => `\t${path}`);
  print(session, `Role: ${role}`, 'KV Read:', ...paths('read'), 'KV Write:', ...paths('write'));
}

export async function roleAdd(session: Session): Promise<void> {
  const role = roleOf(session);
  const path = `${ROLES}/${role}`;
  const client = await connect(session);
  if ((await client.send({ method: 'GET', path })).status === 200)
    throw failure(`Role ${role} already exists`);
  await client.call('PUT', path, { role, permissions: NO_PERMISSIONS });
  print(session, `Role ${role} created`);
}

export async function roleRemove(session: Session): Promise<void> {
  const role = roleOf(session);
  await (await connect(session)).call('DELETE', `${ROLES}/${role}`);
  print(session, `Role ${role} removed`);
}

export async function roleEdit(session: Session, verb: 'grant' | 'revoke'): Promise<void> {
  const { flags } = session;
  const path = flags.string('path');
  const canonical = posix.normalize(`/${path}`);
  if (path === '') throw failure('No path specified; please use `--path`');
  if (path !== canonical) throw failure(`Not canonical path; please use \`--path=${canonical}\``);
  const [kind, ...others] = ['read', 'write', 'readwrite', 'rw'].filter((name) => flags.bool(name));
  if (kind === undefined || others.length > 0)
    throw failure('Please specify exactly one of --read, --write or --readwrite');
  const kv = { read: kind === 'write' ? null : [path], write: kind === 'read' ? null : [path] };
  const role = roleOf(session);
  await (await connect(session)).call('PUT', `${ROLES}/${role}`, {
    role,
    permissions: NO_PERMISSIONS,
    [verb]: { kv },
  });
  print(session, `Role ${role} updated`);
}

async function putPassword(session: Session, user: string, given: string | undefined): Promise<void> {
  const client = await connect(session);
  const password = given ?? (await promptPassword(session.io, 'New password: '));
  await client.call('PUT', `${USERS}/${user}`, { user, password, roles: null });
}

function userOf(session: Session): string {
  expectArguments(session, 1, 'Please provide a username');
  return session.args[0]!;
}

function roleOf(session: Session): string {
  expectArguments(session, 1, 'Please provide a role name');
  return session.args[0]!;
}
