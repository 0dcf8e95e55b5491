/**
 * The connection to the cluster, the login, and the user's rights. A heartbeat keeps all three up to date.
 */
import { batch, type Signal, signal } from '@preact/signals';
import { type Client, type Credentials, connect, type Member } from '@quorate/client/web';
import type { Site } from '../../src/site.ts';
import { hasCode, needsLogin } from './errors.ts';
import { covers, type Key, prefixSpan, type Span, within } from './keys.ts';
import { ALL_RIGHTS, type Rights, readRoles, rightsOf } from './rights.ts';

export interface Session {
  readonly site: Site;
  readonly client: Client;
  readonly rights: Rights;
  readonly isAuthEnabled: boolean;
  /** It grows with each change of users or roles. */
  readonly authRevision: number;
  /** Empty if authentication is off, or if a proxy has only a token. */
  readonly user: string;
  readonly isLoggedIn: boolean;
}

/**
 * - `starting`: no answer has come yet.
 * - `login`: the cluster asks for a name and a password.
 * - `no-leader`: a member answers, but without a leader it serves almost nothing.
 */
export type Health = 'starting' | 'ok' | 'login' | 'no-leader' | 'offline';

export const health: Signal<Health> = signal('starting');
/** Null until the user's rights are known. Pages are shown only after that, and use `session()`. */
export const current: Signal<Session | null> = signal(null);
/** Counts the occasions to read everything again: a change from this page, or the end of an outage. */
export const refreshes: Signal<number> = signal(0);

const BEAT_MS = 2000;
/** The gateway lies beside the page, also where a proxy serves both under a path. */
const HOME = new URL('..', location.href).href.replace(/\/$/, '');

let site: Site | undefined;
/** The password stays in memory. Only a token outlasts a reload, and only in this tab. */
let login: { readonly user: string; readonly auth: Credentials } | null = JSON.parse(
  sessionStorage.getItem('login') ?? 'null',
);
let clients = new Map<string, Client>();

export const session = (): Session => current.value!;

export function refresh(): void {
  refreshes.value++;
}

export function mayWrite(span: Span): boolean {
  // Every change is conditional on what was read.
  const { site, rights } = session();
  return !site.isReadOnly && covers(rights.writable, span) && covers(rights.readable, span);
}

export function mayWriteUnder(prefix: Key): boolean {
  return !session().site.isReadOnly && within(session().rights.writable, prefixSpan(prefix)).length > 0;
}

export const mayAdminister = (): boolean => !session().site.isReadOnly && session().rights.isRoot;

/** The parts of a prefix that the user may read. */
export function readableUnder(prefix: Key): Span[] {
  return within(session().rights.readable, prefixSpan(prefix));
}

/** Where this browser reaches one member. Undefined if the member has not started, or has no HTTP address. */
export function memberUrl({ id, clientUrls }: Member): string | undefined {
  if (site!.servedBy === 'proxy')
    return clientUrls.length > 0 ? `${HOME}/members/${id.toString(16)}` : undefined;
  return site!.memberId === id.toString(16) ? HOME : clientUrls.find((url) => /^https?:/.test(url));
}

/** A client for calls that concern one member. */
export function memberClient(member: Member): Client {
  const url = memberUrl(member);
  if (url === undefined) throw new Error('This member has no address that a browser can use.');
  return clientFor(url, false);
}

function clientFor(endpoints: string, followMembers: boolean): Client {
  const name = `${endpoints} ${followMembers}`;
  const client =
    clients.get(name) ?? connect({ endpoints, followMembers, ...(login && { auth: login.auth }) });
  clients.set(name, client);
  return client;
}

/** It goes on with the other members if the one that served the page fails. A proxy does that by itself. */
const clusterClient = (): Client => clientFor(HOME, site!.servedBy === 'member');

/** @throws ClientError AUTH_FAILED */
export async function logIn(user: string, password: string): Promise<void> {
  const token = await clusterClient().auth.authenticate(user, password);
  sessionStorage.setItem('login', JSON.stringify({ user, auth: { token } }));
  login = { user, auth: { username: user, password } };
  const old = clients;
  clients = new Map();
  await beat();
  for (const client of old.values()) client.close();
}

/** The reload drops whatever the user has seen. */
export function logOut(): void {
  sessionStorage.removeItem('login');
  location.reload();
}

export async function keepSession(): Promise<never> {
  for (;;) {
    await beat();
    await pause(BEAT_MS);
  }
}

/** Waits for a time, and then until the page is visible, so that a hidden tab costs the cluster no calls. */
export async function pause(ms: number): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, ms));
  if (document.hidden)
    await new Promise((resolve) => document.addEventListener('visibilitychange', resolve, { once: true }));
}

async function beat(): Promise<void> {
  const began = clients;
  const found = await check().catch((error: unknown): Health => (needsLogin(error) ? 'login' : 'offline'));
  // A login has replaced the clients meanwhile, and has its own beat.
  if (began !== clients) return;
  batch(() => {
    if (found === 'ok' && (health.value === 'offline' || health.value === 'no-leader')) refresh();
    health.value = found;
  });
}

async function check(): Promise<Health> {
  site ??= (await (await fetch('site.json')).json()) as Site;
  const client = clusterClient();
  const options = { timeoutMs: 2 * BEAT_MS };
  // etcd answers some of these only to root.
  const unlessDenied = (error: unknown): null => {
    if (!hasCode(error, 'PERMISSION_DENIED')) throw error;
    return null;
  };
  const status = await client.maintenance.status(options).catch(unlessDenied);
  const hasLeader = status?.leader !== 0n;
  if (!hasLeader && current.value !== null) return 'no-leader';
  const auth = await client.auth.status(options).catch(unlessDenied);
  const isAuthEnabled = auth?.enabled ?? true;
  const authRevision = auth?.authRevision ?? 0;
  const known = current.value;
  if (
    known?.client !== client ||
    known.isAuthEnabled !== isAuthEnabled ||
    known.authRevision !== authRevision
  ) {
    const user = isAuthEnabled ? (login?.user ?? site.user ?? '') : '';
    const rights = user === '' ? ALL_RIGHTS : await readRights(client, user);
    if (client !== clusterClient()) return health.value;
    current.value = { site, client, rights, isAuthEnabled, authRevision, user, isLoggedIn: login !== null };
  }
  return hasLeader ? 'ok' : 'no-leader';
}

async function readRights(client: Client, user: string): Promise<Rights> {
  try {
    return rightsOf(await readRoles(client, user));
  } catch (error) {
    // A certificate may name a user that does not exist.
    if (hasCode(error, 'USER_NOT_FOUND', 'PERMISSION_DENIED')) return rightsOf([]);
    throw error;
  }
}
