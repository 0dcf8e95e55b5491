/** The new cluster that restored members will form, and this member's place in it. */

import { createHash } from 'node:crypto';
import { ValueError } from '@quorate/go-compat/flags';
import type { InitialMember } from '@quorate/server/internal';
import {
  BootstrapError,
  checkAdvertised,
  decodeId,
  firstAddress,
  type InitialCluster,
  initialCluster,
  parseUrls,
} from '@quorate/server/internal';
import { OfflineError } from './errors.ts';

export interface ClusterPlan {
  readonly name: string;
  /** All members restored from the same source, including this one. */
  readonly initialCluster: readonly InitialMember[];
  readonly initialClusterToken: string;
  /** Must match this member's URLs in `initialCluster`. */
  readonly peerUrls: readonly string[];
}

/**
 * Parses `NAME=URL,NAME=URL`. Repeating a name gives that member several URLs.
 * @throws OfflineError
 */
export function parseInitialCluster(text: string): InitialMember[] {
  const members = new Map<string, string[]>();
  for (const item of text.replace(/,$/, '').split(',')) {
    const at = item.indexOf('=');
    if (at < 1) throw new OfflineError('bad-flags', `--initial-cluster: "${item}" is not NAME=URL`);
    const name = item.slice(0, at).trim();
    members.set(name, [...(members.get(name) ?? []), checkedUrl('initial-cluster', item.slice(at + 1))]);
  }
  return [...members].map(([name, peerUrls]) => ({ name, peerUrls }));
}

/**
 * Raft assumes that all members start from the same state. So the cluster id covers `origin` as well as the
 * flags, and a member that starts from other data, or from none, is refused as one of another cluster.
 * @param origin whatever determines the data that the member starts with
 * @throws OfflineError
 */
export async function planCluster(
  plan: ClusterPlan,
  origin: readonly (string | number)[],
): Promise<InitialCluster> {
  const advertised = plan.peerUrls.map((url) => checkedUrl('initial-advertise-peer-urls', url));
  const own = plan.initialCluster.find(({ name }) => name === plan.name);
  if (own === undefined)
    throw new OfflineError(
      'bad-flags',
      `couldn't find local name "${plan.name}" in the initial cluster configuration`,
    );
  try {
    await checkAdvertised(plan.name, own.peerUrls, advertised, firstAddress);
    const cluster = initialCluster(plan.name, plan.initialCluster, plan.initialClusterToken);
    return { ...cluster, clusterId: mixedId(cluster.clusterId, origin) };
  } catch (error) {
    if (error instanceof BootstrapError) throw new OfflineError('bad-flags', error.message, { cause: error });
    throw error;
  }
}

/** A cluster id that depends on `origin` too. */
export function mixedId(clusterId: bigint, origin: readonly (string | number | bigint)[]): bigint {
  return decodeId(
    createHash('sha256')
      .update([clusterId, ...origin].join('/'))
      .digest(),
  );
}

function checkedUrl(flag: string, text: string): string {
  try {
    const [url] = parseUrls(text);
    if (url === undefined) throw new ValueError('an URL is missing');
    return url.text;
  } catch (error) {
    if (!(error instanceof ValueError)) throw error;
    throw new OfflineError('bad-flags', `--${flag}: ${error.message}`, { cause: error });
  }
}
