/** What the user may do. It only decides what is offered: the server checks every call. */
import type { Client, Role } from '@quorate/client/web';
import { hasCode } from './errors.ts';
import { merged, prefixSpan, type Span, spanOf } from './keys.ts';

export interface Rights {
  readonly isRoot: boolean;
  readonly readable: readonly Span[];
  readonly writable: readonly Span[];
}

export const ALL_RIGHTS: Rights = { isRoot: true, readable: [prefixSpan('')], writable: [prefixSpan('')] };

export const NO_RIGHTS: Rights = { isRoot: false, readable: [], writable: [] };

export function rightsOf(roles: readonly Role[]): Rights {
  if (roles.some(({ name }) => name === 'root')) return ALL_RIGHTS;
  const permissions = roles.flatMap((role) => role.permissions);
  const spans = (other: string): Span[] =>
    merged(permissions.filter(({ access }) => access !== other).map(({ range }) => spanOf(range)));
  return { isRoot: false, readable: spans('write'), writable: spans('read') };
}

/** A user can have the role `root` although nobody has added it. */
export function readRole(client: Client, name: string): Promise<Role> {
  return name === 'root' ? Promise.resolve({ name, permissions: [] }) : client.auth.getRole(name);
}

export async function readRights(client: Client, user: string): Promise<Rights> {
  try {
    return rightsOf(await readRoles(client, user));
  } catch (error) {
    // A certificate may name a user that does not exist.
    if (hasCode(error, 'USER_NOT_FOUND', 'PERMISSION_DENIED')) return NO_RIGHTS;
    throw error;
  }
}

async function readRoles(client: Client, user: string): Promise<Role[]> {
  const { roles } = await client.auth.getUser(user);
  return Promise.all(roles.map((name) => readRole(client, name)));
}
