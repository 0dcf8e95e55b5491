/**
 * The cluster flags. Only their syntax is checked here: whether they agree with each other matters only to a
 * member without data, and is checked when it bootstraps or joins.
 */

import { ValueError } from '@quorate/go-compat/flags';
import { advertisedUrls } from './advertise.ts';
import { type DiscoveryConfig, discoveryConfig } from './discovery.ts';
import { ConfigError } from './errors.ts';
import type { InitialMember } from './member-config.ts';
import type { Settings } from './settings.ts';
import { type EndpointUrl, parseUrls } from './urls.ts';

export interface ClusterConfig {
  /** Where peers connect. */
  readonly listenPeerUrls: readonly EndpointUrl[];
  /** The peer listener is only the default, so a single member may skip it if the port is taken. */
  readonly peerListenerOptional: boolean;
  /** The peer URLs that this member advertises. */
  readonly peerUrls: readonly string[];
  /** `--initial-advertise-peer-urls` if given; the initial cluster must then agree with it. */
  readonly advertisedPeerUrls: readonly string[] | null;
  /** Empty if the members are found by discovery. */
  readonly initialCluster: readonly InitialMember[];
  /** Whether flags or discovery name the members. */
  readonly hasInitialCluster: boolean;
  /** 0: all. */
  readonly initialClusterMinMembers: number;
  readonly clusterToken: string;
  readonly initialClusterState: 'new' | 'existing';
  readonly discoverySrv: { readonly domain: string; readonly serviceSuffix: string } | null;
  /** Null: not used. */
  readonly discovery: DiscoveryConfig | null;
  /** How often the leader checks the versions of the members. */
  readonly versionCheckMs: number;
  readonly holdFeatureLevel: boolean;
  readonly forceNewCluster: boolean;
  readonly preVote: boolean;
  readonly advanceFirstElection: boolean;
  readonly strictReconfigCheck: boolean;
  readonly maxLearners: number;
}

/** @throws ConfigError */
export function clusterConfig(settings: Settings, name: string): ClusterConfig {
  const listenPeerUrls = settings.urls('listen-peer-urls');
  const domain = settings.string('discovery-srv');
  const discovery = discoveryConfig(settings);
  const isStatic = namesCluster(settings) && settings.string('initial-cluster') !== '';
  if ([isStatic, domain !== '', discovery !== null].filter(Boolean).length > 1) {
    throw new ConfigError(
      'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
    );
  }
  const advertised = advertisedUrls(settings, 'initial-advertise-peer-urls');
  const initialCluster = domain === '' && discovery === null ? clusterOf(settings, name, advertised) : [];
  return {
    listenPeerUrls,
    peerListenerOptional: !settings.isGiven('listen-peer-urls') && initialCluster.length === 1,
    advertisedPeerUrls: settings.isGiven('initial-advertise-peer-urls') ? advertised : null,
    peerUrls: initialCluster.find((member) => member.name === name)?.peerUrls ?? advertised,
    initialCluster,
    hasInitialCluster: isStatic || domain !== '' || discovery !== null,
    initialClusterMinMembers: settings.number('initial-cluster-min-members'),
    clusterToken: discovery?.token ?? settings.string('initial-cluster-token'),
    initialClusterState: settings.string('initial-cluster-state') === 'existing' ? 'existing' : 'new',
    discoverySrv: domain === '' ? null : { domain, serviceSuffix: settings.string('discovery-srv-name') },
    discovery,
    versionCheckMs: settings.number('downgrade-check-time'),
    holdFeatureLevel: settings.bool('hold-feature-level'),
    forceNewCluster: settings.bool('force-new-cluster'),
    preVote: settings.bool('pre-vote'),
    advanceFirstElection: settings.bool('initial-election-tick-advance'),
    strictReconfigCheck: settings.bool('strict-reconfig-check'),
    maxLearners: settings.number('max-learners'),
  };
}

/** Sample files spell out the default, which must follow `--name` all the same, as it does in etcd. */
function namesCluster(settings: Settings): boolean {
  return settings.changed().some(({ name }) => name === 'initial-cluster');
}

/** Without `--initial-cluster`, the cluster consists of this member alone. */
function clusterOf(settings: Settings, name: string, advertised: readonly string[]): InitialMember[] {
  if (!namesCluster(settings)) {
    if (name === '')
      throw new ConfigError(`couldn't find local name "${name}" in the initial cluster configuration`);
    return [{ name, peerUrls: advertised }];
  }
  return parseInitialCluster(settings.string('initial-cluster'));
}

function initialClusterError(why: string): ConfigError {
  return new ConfigError(`error setting up initial cluster: ${why}`);
}

/** Parses `NAME=URL,NAME=URL`. A repeated name adds a URL; a trailing comma is allowed. */
export function parseInitialCluster(text: string): InitialMember[] {
  const members = new Map<string, string[]>();
  for (const item of text.split(',')) {
    if (item === '') continue;
    const equals = item.indexOf('=');
    if (equals < 0) throw new ConfigError(`--initial-cluster: "${item}" is not NAME=URL`);
    // `member add` prints no name for another member that has not started yet.
    const name = item.slice(0, equals).trim();
    try {
      const urls = parseUrls(item.slice(equals + 1)).map((url) => url.text);
      if (urls.length === 0) throw new ValueError(`no URL for member "${name}"`);
      members.set(name, [...(members.get(name) ?? []), ...urls]);
    } catch (error) {
      if (error instanceof ValueError) throw initialClusterError(error.message);
      throw error;
    }
  }
  return [...members].map(([name, peerUrls]) => ({ name, peerUrls: peerUrls.toSorted() }));
}
