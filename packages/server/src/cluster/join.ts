/**
 * Determines a new member's identity: from the flags for a new cluster, or from the cluster it joins.
 *
 * A joining member got its id from `member add`. As in etcd, its flags must list the same members as the
 * running cluster, matched by peer URL. Nothing is written to the log until this has succeeded.
 */

import type { MemberConfig } from '../config/member-config.ts';
import type { Env } from '../env.ts';
import { sleep } from '../env.ts';
import { formatId } from '../membership/ids.ts';
import { hasStarted, type MemberInfo } from '../membership/members.ts';
import type { FetchCluster, MemberIdentity, RemoteCluster } from '../transport/owner.ts';
import { BootstrapError, type InitialCluster, initialCluster } from './bootstrap.ts';
import { lostDataError } from './formation.ts';
import { type ResolveHost, samePeerUrls } from './peer-urls.ts';

/** Short, because the members of a new cluster are not listening yet and each waits this long in vain. */
const BOOTSTRAP_PROBE_MS = 500;
const JOIN_ATTEMPT_MS = 5_000;
/** Total time for all attempts. The cluster's members may be starting or busy. */
const JOIN_TIMEOUT_MS = 30_000;
const JOIN_RETRY_MS = 1_000;
/**
 * A lagging member may not know of the addition yet, so a mismatch is final only after at least so many
 * tries.
 */
const MATCH_ROUNDS = 3;
const MATCH_RETRY_MS = 500;

type Flags = Pick<MemberConfig, 'name' | 'initialCluster' | 'initialClusterToken'>;

/**
 * Plans a new cluster from the flags.
 * @throws BootstrapError also if this member belongs to a running cluster whose data it lacks, or was removed
 */
export async function bootstrapCluster(
  flags: Flags,
  fetchCluster: FetchCluster | undefined,
): Promise<InitialCluster> {
  if (flags.initialCluster.some(({ name }) => name === ''))
    throw new BootstrapError('every member of a new cluster needs a name in --initial-cluster');
  const cluster = initialCluster(flags.name, flags.initialCluster, flags.initialClusterToken);
  if (cluster.members.length === 1 || fetchCluster === undefined) return cluster;
  // All are asked, since one that lags or is still joining may not know that this member has run before.
  const answers = urlsOfOthers(flags).map((url) => fetchCluster([url], BOOTSTRAP_PROBE_MS).catch(() => null));
  for (const answer of answers) {
    const running = await answer;
    if (running !== null) await checkIsNew(flags, cluster, running);
  }
  return cluster;
}

async function checkIsNew(flags: Flags, cluster: InitialCluster, running: RemoteCluster): Promise<void> {
  const member = `member ${formatId(cluster.memberId)}`;
  const ids = running.members.map(({ id }) => id);
  if (running.clusterId !== cluster.clusterId) {
    // The id of a restored or migrated cluster does not follow from the flags, but those of its members do.
    if (ids.includes(cluster.memberId)) {
      throw new BootstrapError(
        `${member} has no data, but belongs to a running cluster that began with other data or members`,
      );
    }
    return checkNotAwaited(flags, running);
  }
  if (running.members.some((each) => each.id === cluster.memberId && hasStarted(each)))
    throw lostDataError(cluster.memberId);
  // The list is complete once any member has started.
  if (!ids.includes(cluster.memberId) && running.members.some(hasStarted)) {
    throw new BootstrapError(
      `${member} was removed from this cluster: start its successor with --initial-cluster-state=existing`,
    );
  }
}

/**
 * Catches a forgotten `--initial-cluster-state=existing` after `member add`. The member would write another
 * cluster's id to its folder, and answer serializable reads from an empty store.
 */
async function checkNotAwaited(flags: Flags, running: RemoteCluster): Promise<void> {
  const own = flags.initialCluster.find(({ name }) => name === flags.name)!;
  const awaited = await memberAt(running, own.peerUrls, undefined);
  if (awaited === undefined || hasStarted(awaited)) return;
  if (!running.members.some(hasStarted)) return;
  throw new BootstrapError(
    `the running cluster ${formatId(running.clusterId)} awaits a member at these peer URLs: ` +
      'to join it, set --initial-cluster-state=existing',
  );
}

/**
 * Fetches the running cluster that this member was added to.
 * @param known the ids from an earlier join. The flags matched then, and other members may have changed
 *   since.
 * @throws BootstrapError if the flags do not match it, or no member answers within the join timeout
 */
export async function joinCluster(
  flags: Flags,
  fetchCluster: FetchCluster | undefined,
  env: Env,
  resolve: ResolveHost | undefined,
  known?: MemberIdentity,
): Promise<InitialCluster & { readonly peers: readonly MemberInfo[] }> {
  const urls = urlsOfOthers(flags);
  const cause = (text: unknown): BootstrapError =>
    new BootstrapError(`cannot fetch cluster info from peer urls: ${text}`);
  if (fetchCluster === undefined || urls.length === 0) {
    throw cause('could not retrieve cluster information from the given URLs');
  }
  // Kept over all rounds: a member that lags may show the same id as not started.
  const started = new Set<bigint>();
  for (let round = 0; ; round++) {
    // Each round asks a different member first.
    const rotated = [...urls.slice(round % urls.length), ...urls.slice(0, round % urls.length)];
    const running = await fetchWithRetries(fetchCluster, rotated, env).catch((error: Error) => {
      throw cause(error.message);
    });
    for (const { id } of running.members.filter(hasStarted)) started.add(id);
    try {
      const members = await matchByUrls(flags, running, resolve, known);
      const memberId = ownId(flags, members, started);
      return { clusterId: running.clusterId, memberId, members, peers: running.members };
    } catch (error) {
      // Each member is asked first once.
      if (round + 1 >= Math.max(MATCH_ROUNDS, urls.length)) throw error;
      await sleep(env, MATCH_RETRY_MS);
    }
  }
}

function ownId(flags: Flags, members: InitialCluster['members'], started: ReadonlySet<bigint>): bigint {
  const own = members.find(({ name }) => name === flags.name);
  if (own === undefined) throw new BootstrapError(`the running cluster has no member "${flags.name}"`);
  if (started.has(own.id)) throw lostDataError(own.id);
  return own.id;
}

/**
 * Retries until the join timeout, whereas etcd exits after one attempt.
 * @throws the last attempt's error
 */
async function fetchWithRetries(
  fetchCluster: FetchCluster,
  urls: readonly string[],
  env: Env,
): Promise<RemoteCluster> {
  const giveUpMs = env.monotonicMs() + JOIN_TIMEOUT_MS;
  for (;;) {
    try {
      return await fetchCluster(urls, JOIN_ATTEMPT_MS);
    } catch (error) {
      const leftMs = giveUpMs - env.monotonicMs();
      if (leftMs <= JOIN_RETRY_MS) throw error;
      env.log.log('warn', 'no member of the cluster to join has answered yet', {
        urls,
        reason: (error as Error).message,
        'gives-up-in-sec': Math.round(leftMs / 1000),
      });
      await sleep(env, JOIN_RETRY_MS);
    }
  }
}

/**
 * The members in the flags with the ids that the running cluster has given them; only this one if `known`.
 */
async function matchByUrls(
  flags: Flags,
  running: RemoteCluster,
  resolve: ResolveHost | undefined,
  known: MemberIdentity | undefined,
): Promise<InitialCluster['members']> {
  const hasJoined = known?.clusterId === running.clusterId;
  const fail = (why: string): BootstrapError =>
    new BootstrapError(`error validating peerURLs ${describe(running)}: ${why}`);
  if (!hasJoined && flags.initialCluster.length !== running.members.length)
    throw fail('member count is unequal');
  const members: InitialCluster['members'][number][] = [];
  for (const { name, peerUrls } of flags.initialCluster) {
    if (hasJoined && name !== flags.name) continue;
    const match = await memberAt(running, peerUrls, resolve);
    if (match === undefined) throw fail(`unmatched member while checking PeerURLs (${peerUrls.join(',')})`);
    members.push({ id: match.id, name, peerUrls });
  }
  return members;
}

/** Tries an exact match first, to avoid DNS lookups. */
export async function memberAt(
  { members }: Pick<RemoteCluster, 'members'>,
  peerUrls: readonly string[],
  resolve: ResolveHost | undefined,
): Promise<MemberInfo | undefined> {
  for (const way of [undefined, resolve]) {
    for (const member of members) if (await samePeerUrls(member.peerUrls, peerUrls, way)) return member;
  }
  return undefined;
}

export function urlsOfOthers(flags: Flags): readonly string[] {
  return flags.initialCluster.filter(({ name }) => name !== flags.name).flatMap(({ peerUrls }) => peerUrls);
}

function describe({ clusterId, members }: RemoteCluster): string {
  const list = members.map(({ id, peerUrls }) => `${formatId(id)}=${peerUrls.join(',')}`);
  return `{ClusterID:${formatId(clusterId)} Members:[${list.join(' ')}]}`;
}
