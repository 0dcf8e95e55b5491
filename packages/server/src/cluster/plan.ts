/**
 * Interprets the `--initial-*` flags: which cluster to bootstrap or join, and which peers to contact first.
 *
 * As in etcd, they matter only until the member has data. Changing them later does not change its identity.
 */
import { decodeConfChange, EntryType } from '@quorate/raft';
import type { Wal } from '@quorate/wal';
import { entriesFrom } from '../consensus/wal-storage.ts';
import type { MemberConfig, MemberIdentity, World } from '../member/member-config.ts';
import { BootstrapError, type InitialCluster, type InitialMember } from './bootstrap.ts';
import { decodeChange } from './change.ts';
import { bootstrapCluster, joinCluster, urlsOfOthers } from './join.ts';
import type { MemberInfo, Members } from './members.ts';
import { unstartedMember } from './members.ts';
import { checkAdvertised, withRetries } from './peer-urls.ts';

const FETCH_TIMEOUT_MS = 5_000;

/** `peers` is present when joining a running cluster, and lists its members. */
export type PlannedCluster = InitialCluster & { readonly peers?: readonly MemberInfo[] };

/**
 * @param known what an earlier start found out, if it ended before the log had an entry
 * @throws BootstrapError
 */
export async function plannedCluster(
  config: MemberConfig,
  world: World,
  known?: MemberIdentity,
): Promise<PlannedCluster> {
  const flags = await withDiscovery(config);
  const { env, fetchCluster } = world;
  const own = ownMember(flags);
  const resolve = world.resolveHost && withRetries(world.resolveHost, env);
  if (config.initialClusterState === 'existing') return joinCluster(flags, fetchCluster, env, resolve, known);
  // A member that joins announced its URLs when it was added.
  const advertised = config.advertisedPeerUrls ?? null;
  if (advertised !== null) await checkAdvertised(flags.name, own.peerUrls, advertised, resolve);
  return bootstrapCluster(flags, fetchCluster);
}

/** @throws BootstrapError unless this member is listed exactly once and all URLs are distinct */
function ownMember({ name, initialCluster }: MemberConfig): InitialMember {
  const [own, another] = initialCluster.filter((member) => member.name === name);
  if (own === undefined || another !== undefined)
    throw new BootstrapError(`couldn't find local name "${name}" in the initial cluster configuration`);
  const urls = initialCluster.flatMap(({ peerUrls }) => peerUrls);
  if (new Set(urls).size !== urls.length) {
    const text = initialCluster.flatMap((member) => member.peerUrls.map((url) => `${member.name}=${url}`));
    throw new BootstrapError(`initial cluster ${text.join(',')} has duplicate url`);
  }
  return own;
}

async function withDiscovery(config: MemberConfig): Promise<MemberConfig> {
  const { discoverCluster } = config;
  return discoverCluster === undefined ? config : { ...config, initialCluster: await discoverCluster() };
}

/**
 * The peers to contact while the store has no member list yet.
 *
 * A member that was killed soon after its first start has a log but an empty store. Its log is preferred to
 * the flags, which may be outdated. The cluster is queried only if the log ends before this member's
 * addition.
 */
export async function initialPeers(
  config: MemberConfig,
  world: World,
  cluster: PlannedCluster | null,
  members: Members,
  own: { readonly identity: MemberIdentity; readonly log: Pick<Wal, 'lastIndex' | 'entries'> },
): Promise<readonly MemberInfo[]> {
  if (members.list().length > 0) return [];
  if (cluster !== null) return cluster.peers ?? cluster.members.map(unstartedMember);
  const logged = membersInLog(own.log);
  if (logged.some(({ id }) => id === own.identity.memberId)) return logged;
  const flags = await withDiscovery(config).catch(() => config);
  const running = await world.fetchCluster?.(urlsOfOthers(flags), FETCH_TIMEOUT_MS).catch(() => null);
  return running?.clusterId === own.identity.clusterId ? running.members : logged;
}

/** The member list at the end of the log, including uncommitted changes. */
function membersInLog(log: Pick<Wal, 'lastIndex' | 'entries'>): readonly MemberInfo[] {
  const members = new Map<bigint, MemberInfo>();
  for (const { type, data } of entriesFrom(log, 1)) {
    const change = type === EntryType.confChange ? decodeChange(decodeConfChange(data)).change : null;
    if (change?.kind === 'bootstrap') members.set(change.id, { ...change.member, id: change.id });
    else if (change?.kind === 'add') members.set(change.id, unstartedMember(change));
    else if (change?.kind === 'remove') members.delete(change.id);
  }
  return [...members.values()];
}
