/** What a v2 command runs with: its command line, the streams, and a client made from the global options. */

import { dialOptions } from '@quorate/go-compat/tls';
import type { FlagValues } from '../args/flags.ts';
import { discover } from '../connection/discovery.ts';
import { readTlsFiles, trustCertFile } from '../connection/tls-files.ts';
import type { Io } from '../io/io.ts';
import { promptPassword } from '../io/prompt.ts';
import { type ClientOptions, V2Client } from './client.ts';
import { failure, prefixed, RequestError, UnavailableError, V2Exit } from './errors.ts';

export const DEFAULT_ENDPOINTS = 'http://127.0.0.1:2379,http://127.0.0.1:4001';

export interface Session {
  readonly io: Io;
  readonly globals: FlagValues;
  readonly flags: FlagValues;
  readonly args: readonly string[];
}

export interface V2Member {
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs: readonly string[];
}

/** A global option, or else its `ETCDCTL_` variable. */
export function option({ globals, io }: Session, name: string): string {
  const variable = `ETCDCTL_${name.toUpperCase().replaceAll('-', '_')}`;
  return (globals.has(name) && globals.text(name)) || io.env[variable] || '';
}

export function print({ io }: Session, ...lines: string[]): void {
  io.stdout(lines.map((line) => `${line}\n`).join(''));
}

export function expectArguments({ args }: Session, count: number, complaint = 'No arguments accepted'): void {
  if (args.length !== count) throw failure(complaint);
}

export async function listMembers(client: V2Client): Promise<V2Member[]> {
  return (await client.call<{ members?: V2Member[] }>('GET', '/v2/members')).members ?? [];
}

/** @param sync use the client URLs that the members advertise, in place of those that were given */
export async function connect(session: Session, sync = !session.globals.bool('no-sync')): Promise<V2Client> {
  const { globals, io } = session;
  const debug = (line: string): void => {
    if (globals.bool('debug')) io.stderr(`${line}\n`);
  };
  const endpoints = await endpointsOf(session);
  if (option(session, 'ca-file') === '' && endpoints.some((url) => url.startsWith('https:')))
    trustCertFile(io);
  const client = new V2Client(endpoints, {
    tls: tlsOf(session),
    credentials: await credentialsOf(session),
    headerTimeoutMs: globals.durationMs('timeout'),
    totalTimeoutMs: globals.durationMs('total-timeout'),
    debug,
  });
  if (sync) {
    debug(`start to sync cluster using endpoints(${client.endpoints.join(',')})`);
    await syncEndpoints(client);
    debug(`got endpoints(${client.endpoints.join(',')}) after sync`);
  }
  debug(`Cluster-Endpoints: ${client.endpoints.join(', ')}`);
  return client;
}

export async function endpointsOf(session: Session): Promise<string[]> {
  const domain = option(session, 'discovery-srv');
  if (domain !== '')
    return discover(domain, {
      serviceName: option(session, 'discovery-srv-name'),
      acceptInsecure: acceptsInsecure(session),
    });
  const given = option(session, 'endpoints') || option(session, 'endpoint') || option(session, 'peers');
  return (given || DEFAULT_ENDPOINTS)
    .split(',')
    .map((url) => (url.includes('://') ? url : `http://${url}`).replace(/\/$/, ''));
}

async function syncEndpoints(client: V2Client): Promise<void> {
  try {
    const advertised = (await listMembers(client)).flatMap(({ clientURLs }) => clientURLs);
    // Whoever asked for TLS does not get less. The member that has just answered is tried first.
    const answered = client.endpoints[0]!;
    const usable = advertised.filter((url) =>
      url.startsWith(answered.startsWith('https:') ? 'https:' : 'http'),
    );
    if (usable.length > 0)
      client.endpoints = usable.sort((a, b) => Number(b === answered) - Number(a === answered));
  } catch (error) {
    if (error instanceof UnavailableError) throw prefixed(V2Exit.BAD_CONNECTION, error);
    // The command's own request reports a refusal better.
    if (!(error instanceof RequestError)) throw error;
  }
}

function acceptsInsecure({ globals, io }: Session): boolean {
  return globals.bool('insecure-discovery') || Boolean(io.env.ETCDCTL_INSECURE_DISCOVERY);
}

function tlsOf(session: Session): ClientOptions['tls'] {
  // DNS answers can be forged, so a discovered server must have a certificate for the domain itself.
  const servername = acceptsInsecure(session) ? '' : option(session, 'discovery-srv');
  try {
    const files = readTlsFiles({
      cacert: option(session, 'ca-file'),
      cert: option(session, 'cert-file'),
      key: option(session, 'key-file'),
    });
    return {
      ...dialOptions(files),
      ...(servername !== '' && { servername }),
    };
  } catch (error) {
    throw failure((error as Error).message);
  }
}

export async function credentialsOf(session: Session): Promise<string> {
  const given = option(session, 'username');
  return given === '' || given.includes(':')
    ? given
    : `${given}:${await promptPassword(session.io, 'Password: ')}`;
}
