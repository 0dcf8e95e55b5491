/**
 * The login. All the page's clients share its one token, so that logging out can end it. The password stays
 * in memory. Only the token outlasts a reload, and only in this tab.
 */
import type { Client } from '@quorate/client/web';
import { services } from '@quorate/proto';
import { hasCode, needsLogin } from './errors.ts';

interface Login {
  readonly user: string;
  readonly token: string;
  readonly password?: string;
}

const LOGOUT_TIMEOUT_MS = 4000;

let login: Login | null = JSON.parse(sessionStorage.getItem('login') ?? 'null');
let renewal: Promise<void> | null = null;

export const loggedInUser = (): string | undefined => login?.user;

/** @throws ClientError AUTH_FAILED */
export async function authenticate(client: Client, user: string, password: string): Promise<void> {
  const token = await client.auth.authenticate(user, password);
  login = { user, token, password };
  sessionStorage.setItem('login', JSON.stringify({ user, token }));
}

/**
 * The tokens for one client. One that cannot be renewed is given again, because without any a proxy would
 * act with its owner's rights.
 */
export function tokensFor(client: () => Client): () => Promise<string | undefined> {
  let given: string | undefined;
  return async () => {
    // The client asks again only after a refusal.
    if (given === login?.token) {
      renewal ??= renew(client()).finally(() => {
        renewal = null;
      });
      await renewal;
    }
    given = login?.token;
    return given;
  };
}

async function renew(client: Client): Promise<void> {
  if (login?.password === undefined) return;
  const { user, token, password } = login;
  try {
    await authenticate(client, user, password);
  } catch (error) {
    // A password that was refused is never tried again.
    if (hasCode(error, 'AUTH_FAILED', 'NO_PASSWORD_USER')) login = { user, token };
    else if (!hasCode(error, 'AUTH_NOT_ENABLED')) throw error;
  }
}

/** @returns whether the token has ended, which neither etcd nor a cluster that signs its tokens can do */
export async function endLogin(client: Client): Promise<boolean> {
  await renewal?.catch(() => {});
  sessionStorage.removeItem('login');
  login &&= { user: login.user, token: login.token };
  return client
    .call(services['quoratepb.Quorate'].Logout, {}, 'write', { timeoutMs: LOGOUT_TIMEOUT_MS })
    .then(
      () => true,
      (error: unknown) => needsLogin(error) || hasCode(error, 'AUTH_NOT_ENABLED'),
    );
}
