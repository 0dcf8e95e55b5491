/** Where health checks may connect. Without this list, registering a service would reach any address. */
import net, { isIPv6 } from 'node:net';
import type { CheckTarget } from '../config/registry.ts';

const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4');

export type AllowList = (address: string, port: number) => boolean;

/** It takes IP addresses, and allows no name. */
export function allowList(targets: readonly CheckTarget[]): AllowList {
  // Unspecified and IPv4-mapped addresses are aliases of others, so no rule can allow them.
  const aliases = { ipv4: new net.BlockList(), ipv6: new net.BlockList() };
  aliases.ipv4.addSubnet('0.0.0.0', 8);
  aliases.ipv6.addAddress('::', 'ipv6');
  aliases.ipv6.addSubnet('::ffff:0:0', 96, 'ipv6');
  const rules = targets.map((target) => {
    const family = familyOf(target.network);
    const subnet = new net.BlockList();
    subnet.addSubnet(target.network, target.prefixBits, family);
    return { ...target, family, subnet };
  });
  return (address, port) => {
    const family = familyOf(address);
    if (aliases[family].check(address, family)) return false;
    return rules.some(
      (rule) =>
        rule.family === family &&
        port >= rule.minPort &&
        port <= rule.maxPort &&
        rule.subnet.check(address, family),
    );
  };
}
