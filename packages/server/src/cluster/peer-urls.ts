/** Compares peer URLs as etcd does: a host name equals the address it resolves to, except `localhost`. */
import { isIP, isIPv6, SocketAddress } from 'node:net';
import { parseUrl } from '../config/urls.ts';
import type { Env } from '../env.ts';
import { sleep } from '../env.ts';
import { BootstrapError } from './bootstrap.ts';

/** Resolves a host name to one address, or rejects. */
export type ResolveHost = (host: string) => Promise<string>;

/** A member's DNS record may appear only while that member is starting. */
const RESOLVE_TIMEOUT_MS = 30_000;
const RESOLVE_RETRY_MS = 1_000;

/** Retries failed lookups. All lookups through the returned function share one deadline. */
export function withRetries(resolve: ResolveHost, env: Env): ResolveHost {
  const giveUpMs = env.monotonicMs() + RESOLVE_TIMEOUT_MS;
  return async (host) => {
    for (;;) {
      try {
        return await resolve(host);
      } catch (error) {
        if (env.monotonicMs() + RESOLVE_RETRY_MS > giveUpMs) throw error;
        env.log.log('warn', 'the host of a peer URL has no address yet', {
          host,
          reason: (error as Error).message,
        });
        await sleep(env, RESOLVE_RETRY_MS);
      }
    }
  };
}

/**
 * Whether two lists hold the same URLs in any order. Host names are resolved only if the strings differ.
 * @param resolve if undefined, only the strings are compared
 */
export async function samePeerUrls(
  a: readonly string[],
  b: readonly string[],
  resolve: ResolveHost | undefined,
): Promise<boolean> {
  const onlyA = a.filter((url) => !b.includes(url));
  const onlyB = b.filter((url) => !a.includes(url));
  if (onlyA.length !== onlyB.length || a.length !== b.length) return false;
  if (onlyA.length === 0) return true;
  if (resolve === undefined) return false;
  const resolved = async (urls: readonly string[]) =>
    (await Promise.all(urls.map((url) => withAddress(url, resolve)))).toSorted().join();
  return (await resolved(onlyA)) === (await resolved(onlyB));
}

async function withAddress(text: string, resolve: ResolveHost): Promise<string> {
  const { scheme, host, port, socketPath } = parseUrl(text);
  if (socketPath !== null) return `${scheme}://${socketPath}`;
  const isAddress = host === 'localhost' || isIP(host) !== 0;
  return `${scheme}://${canonical(isAddress ? host : await resolve(host))} ${port}`;
}

/** An IPv6 address has many spellings. One with a zone is left alone, since Node would drop that. */
function canonical(address: string): string {
  const isPlain = isIPv6(address) && !address.includes('%');
  return isPlain ? new SocketAddress({ address, family: 'ipv6' }).address : address;
}

/**
 * Checks that a member's advertised peer URLs are those listed for it in the initial cluster.
 * @throws BootstrapError with etcd's message
 */
export async function checkAdvertised(
  name: string,
  listed: readonly string[],
  advertised: readonly string[],
  resolve: ResolveHost | undefined,
): Promise<void> {
  let reason = '';
  try {
    if (await samePeerUrls(listed, advertised, resolve)) return;
  } catch (error) {
    reason = ` (${(error as Error).message})`;
  }
  const named = (urls: readonly string[]): string => urls.map((url) => `${name}=${url}`).join(',');
  const missing = listed.filter((url) => !advertised.includes(url));
  if (missing.length > 0) {
    throw new BootstrapError(
      `--initial-cluster has ${named(missing)} but missing from --initial-advertise-peer-urls=${advertised.join(',')}${reason}`,
    );
  }
  const unlisted = advertised.filter((url) => !listed.includes(url));
  throw new BootstrapError(
    `--initial-advertise-peer-urls has ${unlisted.join(',')} but missing from --initial-cluster=${named(listed)}${reason}`,
  );
}
