/**
 * Discovers the initial members from DNS, one SRV record per member.
 *
 *     _etcd-server._tcp.example.org       SRV  0 0 2380 m1.example.org.      ->  http://m1.example.org:2380
 *     _etcd-server-ssl._tcp.example.org   SRV  ...                           ->  https://...
 *
 * A `-NAME` suffix on the service lets several clusters share a domain. Records carry no member names, so the
 * local member is recognised by its advertised URLs and the others are numbered.
 */
import { lookUpSrvUrls, type ResolveSrv } from '@quorate/go-compat/flags';
import type { InitialMember } from '../config/member-config.ts';
import { BootstrapError } from './bootstrap.ts';
import { type ResolveHost, samePeerUrls } from './peer-urls.ts';

export type { ResolveSrv };

/** @throws BootstrapError when neither service has records, or none of them is this member's */
export async function discoverBySrv(
  query: { readonly domain: string; readonly serviceSuffix: string },
  own: { readonly name: string; readonly peerUrls: readonly string[] },
  resolveSrv: ResolveSrv,
  resolveHost?: ResolveHost,
): Promise<readonly InitialMember[]> {
  const { urls, failures } = await lookUpSrvUrls('etcd-server', query, resolveSrv);
  if (urls.length === 0) {
    const why = failures[0] ?? `no records for ${query.domain}`;
    throw new BootstrapError(`error setting up initial cluster: ${why}`);
  }
  // Resolvers shuffle their answers, and the numbering must not depend on that.
  const mine = await findOwnUrls(urls.toSorted(), own.peerUrls, resolveHost);
  if (mine.length === 0) {
    throw new BootstrapError(`couldn't find local name "${own.name}" in the initial cluster configuration`);
  }
  const others = urls.filter((url) => !mine.includes(url)).toSorted();
  const names = urls.map((_, number) => String(number)).filter((name) => name !== own.name);
  const numbered = others.map((url, i) => ({ name: names[i]!, peerUrls: [url] }));
  return [{ name: own.name, peerUrls: mine }, ...numbered];
}

/** The local member's URLs as the records spell them, since the others derive its id from that spelling. */
async function findOwnUrls(
  urls: readonly string[],
  advertised: readonly string[],
  resolve: ResolveHost | undefined,
): Promise<readonly string[]> {
  const exact = urls.filter((url) => advertised.includes(url));
  if (exact.length > 0) return exact;
  const mine: string[] = [];
  for (const url of urls) {
    for (const own of advertised) {
      // Another member's host name may not resolve yet.
      if (await samePeerUrls([url], [own], resolve).catch(() => false)) mine.push(url);
    }
  }
  return mine;
}
