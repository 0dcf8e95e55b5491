/**
 * Listener and member URLs, validated as etcd does.
 *
 * `http` and `https` URLs have a port and no path. `unix` and `unixs` URLs name a socket file, relative to
 * the working directory unless it starts with a slash, even if it looks like an address:
 * `unix://localhost:2379`.
 */

import { isIP } from 'node:net';
import { ValueError } from '@quorate/go-compat/flags';
import { ConfigError } from './errors.ts';

export interface EndpointUrl {
  readonly scheme: 'http' | 'https' | 'unix' | 'unixs';
  /** Without IPv6 brackets. Empty for Unix sockets, as is `port`. */
  readonly host: string;
  readonly port: string;
  /** File of the socket; null unless the scheme is `unix` or `unixs`. */
  readonly socketPath: string | null;
  /** The original text, trimmed, with `http` or `https` in lower case. */
  readonly text: string;
}

const SCHEMES = new Set(['http', 'https', 'unix', 'unixs']);

/** Whether the URL asks for TLS. */
export function isSecure({ scheme }: EndpointUrl): boolean {
  return scheme === 'https' || scheme === 'unixs';
}

/** Parses a comma-separated list and drops duplicates. @throws ValueError */
export function parseUrls(text: string): EndpointUrl[] {
  if (text === '') return [];
  return [...new Map(text.split(',').map((item) => [item.trim(), parseUrl(item)])).values()];
}

export function parseUrl(given: string): EndpointUrl {
  const text = given.trim();
  const [, name, rest] = /^([a-zA-Z][a-zA-Z0-9+.-]*):(.*)$/s.exec(text) ?? [];
  const scheme = name?.toLowerCase() as EndpointUrl['scheme'] | undefined;
  if (scheme === undefined || !SCHEMES.has(scheme)) {
    throw new ValueError(`URL scheme must be http, https, unix, or unixs: ${text}`);
  }
  if (scheme === 'unix' || scheme === 'unixs') {
    return { scheme, host: '', port: '', socketPath: socketPathOf(rest!, text), text };
  }
  const [, authority = '', tail = ''] = /^(?:\/\/([^/?#]*))?(.*)$/s.exec(rest!)!;
  if (/%(?![0-9a-fA-F]{2})|[\s\p{Cc}"<>^`{|}\\]/u.test(authority)) {
    throw new ValueError(`"${text}" is not a URL`);
  }
  // Drop any user info.
  const hostPort = splitHostPort(authority.slice(authority.lastIndexOf('@') + 1));
  if (hostPort === null) throw new ValueError(`URL address does not have the form "host:port": ${text}`);
  if (tail.startsWith('/')) throw new ValueError(`URL must not contain a path: ${text}`);
  return { scheme, ...hostPort, socketPath: null, text: `${scheme}:${rest}` };
}

/** Parses the address of a server to dial, where the scheme is optional. @throws ConfigError */
export function parseTarget(flag: string, text: string, defaultScheme: 'http' | 'https'): EndpointUrl {
  try {
    const url = parseUrl(
      /^unixs?:|:\/\//.test(text) ? text.replace(/\/$/, '') : `${defaultScheme}://${text}`,
    );
    if (url.socketPath !== null || (Number(url.port) > 0 && Number(url.port) <= 65_535)) return url;
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
  }
  throw new ConfigError(`--${flag} must be HOST:PORT, or a URL with a port`);
}

function socketPathOf(rest: string, text: string): string {
  const encoded = rest.replace(/^\/\//, '').replace(/[?#].*$/s, '');
  let path: string;
  try {
    path = decodeURIComponent(encoded);
  } catch {
    throw new ValueError(`"${text}" is not a URL`);
  }
  if (path === '' || path.includes('\0')) throw new ValueError(`URL names no file: ${text}`);
  return path;
}

function splitHostPort(address: string): { host: string; port: string } | null {
  const match = /^(?:\[([^[\]]*)\]|([^:[\]]*)):(\d*)$/.exec(address);
  if (match === null) return null;
  return { host: match[1] ?? match[2] ?? '', port: match[3]! };
}

/** The kernel's limit; a longer path would be silently truncated. */
const MAX_SOCKET_PATH_BYTES = process.platform === 'linux' ? 107 : 103;

/** Checks that a listener names a socket file, an IP address or localhost. @throws ValueError */
export function checkBindUrl(url: EndpointUrl): void {
  if (url.socketPath !== null) {
    if (Buffer.byteLength(url.socketPath) <= MAX_SOCKET_PATH_BYTES) return;
    throw new ValueError(`the path of a socket has at most ${MAX_SOCKET_PATH_BYTES} bytes (${url.text})`);
  }
  if (url.host === 'localhost') return;
  if (isIP(url.host.replace(/%.*$/, '')) === 0) {
    throw new ValueError(`expected IP in URL for binding (${url.text})`);
  }
  if (!/^\d{1,5}$/.test(url.port) || Number(url.port) > 65_535) {
    throw new ValueError(`expected a port from 0 to 65535 in URL for binding (${url.text})`);
  }
}
