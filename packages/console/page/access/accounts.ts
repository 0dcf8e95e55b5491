/** The users and roles that the user may see: all of them for root, and otherwise its own. */
import type { Role, User } from '@quorate/client/web';
import { type Loaded, mapFew, useLoad } from '../lib/load.ts';
import { readRole } from '../lib/rights.ts';
import { session } from '../lib/session.ts';

export interface Accounts {
  readonly users: readonly User[];
  readonly roles: readonly Role[];
}

/** It needs no polling: the session notices each change of users and roles, which loads this again. */
export function useAccounts(): Loaded<Accounts> {
  const { authRevision } = session();
  return useLoad<Accounts>(
    [],
    async ({ client }) => {
      const { rights, user } = session();
      const users = await mapFew(rights.isRoot ? await client.auth.listUsers() : [user], (name) =>
        client.auth.getUser(name),
      );
      const names = new Set([
        ...(rights.isRoot ? await client.auth.listRoles() : []),
        ...users.flatMap(({ roles }) => roles),
      ]);
      return { users, roles: await mapFew([...names].sort(), (name) => readRole(client, name)) };
    },
    { extent: authRevision },
  );
}
