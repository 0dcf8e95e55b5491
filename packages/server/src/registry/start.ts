/** What --enable-service-registry starts: DNS on every member, and the reconciler on the leader. */

import { isIPv4, isIPv6 } from 'node:net';
import type { HandlerTable } from '@quorate/grpc-server';
import { REGISTRY_CREDENTIALS } from '../auth/registry-caller.ts';
import type { RegistryConfig } from '../config/registry.ts';
import type { Feature } from '../http/feature.ts';
import type { ServedMember } from '../member/views.ts';
import type { DescriptorReserve } from '../runtime/node/descriptor-reserve.ts';
import { LocalClient } from '../services/local-client.ts';
import { allowList } from './allow-list.ts';
import type { Probe } from './checks.ts';
import { DnsResponder } from './dns.ts';
import { listenForDns } from './node/dns-listener.ts';
import { probe } from './node/health-probe.ts';
import { Reconciler } from './reconciler.ts';

/** Runs until the member stops. @throws the error of a DNS listener that cannot be bound */
export async function startRegistry(
  member: ServedMember,
  handlers: HandlerTable,
  config: RegistryConfig,
  descriptors: DescriptorReserve,
): Promise<Feature> {
  const { env } = member;
  const client = new LocalClient({ handlers, env, metadata: REGISTRY_CREDENTIALS, peer: 'service registry' });
  const responder = new DnsResponder(client.kv, env, config.zone);
  for (const url of config.dnsListeners) {
    // Otherwise `::` would also take the port of a listener for IPv4.
    const ipv6Only = config.dnsListeners.some(
      ({ protocol, host, port }) =>
        protocol === url.protocol && port === url.port && isIPv4(host) && isIPv6(url.host),
    );
    const close = await listenForDns({ ...url, ipv6Only }, responder, env.log, () =>
      descriptors.admitsClient(),
    );
    void member.stopped.then(close);
    env.log.log('info', 'serving DNS', { ...url, ...config.zone });
  }

  const isAllowed = allowList(config.checkTargets);
  const probeIfAllowed: Probe = async (address, port, check, signal) =>
    isAllowed(address, port) ? probe(address, port, check, signal) : 'not allowed by --health-check-allow';
  let reconciler: Reconciler | null = null;
  const onLeader = (leader: bigint): void => {
    reconciler?.stop();
    reconciler = null;
    if (leader !== member.memberId || member.ended) return;
    const started = new Reconciler(client, env, config.zone, probeIfAllowed);
    reconciler = started;
    // Not from inside the consensus driver, which is what announces a new leader.
    env.afterPoll(() => void started.run());
  };
  member.onLeaderChange(onLeader);
  onLeader(member.leader);
  void member.halted.then(() => reconciler?.stop());
  return {};
}
