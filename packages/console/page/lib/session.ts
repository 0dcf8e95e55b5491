/**
 * The connection to the cluster, the login, and the user's rights. A heartbeat keeps all three up to date.
 */
import { batch, type Signal, signal } from '@preact/signals';
import { type Client, type Credentials, connect, type Member } from '@quorate/client/web';
import type { Site } from '../../src/site.ts';
import { hasCode, needsLogin, nullIfDenied } from './errors.ts';
import { covers, type Key, prefixSpan, type Span, within } from './keys.ts';
import { t } from './preferences.ts';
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
const CHECK = { timeoutMs: 2 * BEAT_MS };
const LIST_MEMBERS_MS = 30_000;
/** The gateway lies beside the page, also where a proxy serves both under a path. */
const HOME = new URL('..', location.href).href.replace(/\/$/, '');

let site: Site | undefined;
/** The password stays in memory. Only a token outlasts a reload, and only in this tab. */
let login: { readonly user: string; readonly auth: Credentials } | null = JSON.parse(
  sessionStorage.getItem('login') ?? 'null',
);
let clients = new Map<string, Client>();
/** Where calls go. It moves to another member when this one fails. A proxy does that by itself. */
let endpoint = HOME;
let listed = { members: [] as readonly Member[], timeMs: Number.NEGATIVE_INFINITY };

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

export interface Reached {
  readonly url: string;
  /** For calls that concern this one member. */
  readonly client: Client;
  readonly build: string | undefined;
}

/**
 * Finds one member. What it advertises, such as `localhost:2379`, may be another cluster as seen from this
 * browser. So whatever answers there has to name the member before it gets a call or a password.
 * @throws Error if the member is down, or has no address that this browser can use
 */
export async function reach({ id, clientUrls }: Member): Promise<Reached> {
  const memberId = id.toString(16);
  const at = (url: string, build?: string): Reached => ({ url, client: clientFor(url), build });
  if (site!.servedBy === 'proxy') return at(`${HOME}/members/${memberId}`);
  if (site!.memberId === memberId) return at(HOME, site!.build);
  for (const url of clientUrls.filter((each) => /^https?:/.test(each))) {
    const found = await readSite(url).catch(() => null);
    if (found?.memberId === memberId) return at(url, found.build);
  }
  throw new Error(t('This browser cannot reach the member.', '本浏览器无法访问该成员。'));
}

async function readSite(url: string): Promise<Site> {
  return (await fetch(`${url}/console/site.json`, { signal: AbortSignal.timeout(CHECK.timeoutMs) })).json();
}

function clientFor(url: string): Client {
  const client = clients.get(url) ?? connect({ endpoints: url, ...(login && { auth: login.auth }) });
  clients.set(url, client);
  return client;
}

const clusterClient = (): Client => clientFor(endpoint);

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
  let found = await check().catch(healthAfter);
  if ((found === 'offline' || found === 'no-leader') && (await failOver(found)))
    found = await check().catch(healthAfter);
  // A login has replaced the clients meanwhile, and has its own beat.
  if (began !== clients) return;
  batch(() => {
    if (found === 'ok' && (health.value === 'offline' || health.value === 'no-leader')) refresh();
    health.value = found;
  });
}

const healthAfter = (error: unknown): Health => (needsLogin(error) ? 'login' : 'offline');

async function probe(client: Client): Promise<Health> {
  // etcd may give its status only to root.
  return (await client.maintenance.status(CHECK).catch(nullIfDenied))?.leader === 0n ? 'no-leader' : 'ok';
}

/** @returns whether it has moved to a member that is doing better */
async function failOver(present: Health): Promise<boolean> {
  for (const member of listed.members) {
    const other = await reach(member).catch(() => null);
    if (other === null || other.url === endpoint) continue;
    const found = await probe(other.client).catch(healthAfter);
    if (found === 'offline' || found === present) continue;
    endpoint = other.url;
    return true;
  }
  return false;
}

async function check(): Promise<Health> {
  site ??= await readSite(HOME);
  const client = clusterClient();
  const found = await probe(client);
  if (site.servedBy === 'member' && performance.now() - listed.timeMs > LIST_MEMBERS_MS) {
    const { members } = await client.cluster.memberList({ serializable: true, ...CHECK });
    listed = { members, timeMs: performance.now() };
  }
  // Without a leader, rights can neither change nor be read.
  if (found === 'no-leader' && current.value !== null) {
    if (current.value.client !== client) current.value = { ...current.value, client };
    return found;
  }
  const auth = await client.auth.status(CHECK).catch(nullIfDenied);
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
  return found;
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
