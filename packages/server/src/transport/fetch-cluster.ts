/**
 * Fetches a cluster's description by peer URL, before any ids are known.
 *
 * All URLs are queried in parallel so that their timeouts overlap. There is no handshake: like etcd's
 * `/members`, the description is available to anyone who can reach the peer port.
 */
import type { LookupAddress } from 'node:dns';
import { parseUrl } from '../config/urls.ts';
import type { Env } from '../env.ts';
import { FEATURE_LEVEL } from '../membership/features.ts';
import type { TlsEndpoint } from '../tls/endpoint.ts';
import { decodeCluster, MAX_VIEW_BYTES } from './cluster-view.ts';
import { Connection } from './connection.ts';
import { PeerError } from './errors.ts';
import { LEVEL_FIELD, Path, PROTOCOL } from './handshake.ts';
import type { HostResolver } from './host-resolver.ts';
import type { ClusterView } from './options.ts';

export interface FetchOptions {
  readonly env: Env;
  readonly resolver: HostResolver;
  /** For the DNS lookup, and again for the answer. */
  readonly timeoutMs: number;
  readonly tls?: TlsEndpoint | null;
}

/**
 * Returns the first successful answer in the order of `urls`.
 * @throws PeerError with the reason for each URL, if all fail
 */
export async function fetchCluster(urls: readonly string[], options: FetchOptions): Promise<ClusterView> {
  const asked = urls.map((url) => fetchFrom(url, options));
  const reasons: string[] = [];
  for (const [index, pending] of asked.entries()) {
    const result = await pending;
    if (!(result instanceof Error)) return result;
    reasons.push(`${urls[index]}: ${result.message}`);
  }
  throw new PeerError('PEER_UNREACHABLE', `no member answers (${reasons.join('; ')})`);
}

function fetchFrom(url: string, options: FetchOptions): Promise<ClusterView | Error> {
  return new Promise<ClusterView | Error>((resolve) => {
    options.resolver.find(parseUrl(url).host, options.timeoutMs, (error, addresses) =>
      resolve(error ?? ask(url, addresses, options)),
    );
  }).catch((error: Error) => error);
}

function ask(
  url: string,
  addresses: LookupAddress[] | undefined,
  { env, timeoutMs, tls = null }: FetchOptions,
): Promise<ClusterView | Error> {
  return new Promise((resolve) => {
    let connection: Connection | null = null;
    const timer = env.setTimer(timeoutMs, () => settle(new PeerError('PEER_TIMEOUT', 'no answer in time')));
    const settle = (result: ClusterView | Error): void => {
      timer.cancel();
      connection?.destroy();
      resolve(result);
    };
    const metadata = new Map([
      ['quorate-protocol', PROTOCOL],
      [LEVEL_FIELD, `${FEATURE_LEVEL}`],
    ]);
    try {
      connection = new Connection(url, { maxMessageBytes: MAX_VIEW_BYTES, tls, addresses });
      connection.unary(Path.cluster, metadata, Buffer.alloc(0), (error, response) => {
        try {
          settle(error ?? decodeCluster(response ?? new Uint8Array(0)));
        } catch (failure) {
          settle(failure as Error);
        }
      });
    } catch (error) {
      settle(error as Error);
    }
  });
}
