/**
 * Keeps health checks to the allow-list. A host name is resolved here, and the probe gets an address that has
 * passed the list. The socket never sees the name, so a second lookup cannot lead it elsewhere.
 */
import { isIP } from 'node:net';
import type { CheckTarget } from '../config/registry.ts';
import type { HostResolver } from '../transport/host-resolver.ts';
import { allowList } from './allow-list.ts';
import type { Probe } from './checks.ts';

/** Connects to an IP address. `host` is what the request calls it, by default the address. */
export type AddressProbe = (...args: [...Parameters<Probe>, host?: string]) => ReturnType<Probe>;

const NOT_ALLOWED = 'not allowed by --health-check-allow';
/** The resolver does not look `localhost` up. */
const LOOPBACK = ['127.0.0.1', '::1'];

export function allowedProbe(
  targets: readonly CheckTarget[],
  resolver: HostResolver,
  probe: AddressProbe,
): Probe {
  const isAllowed = allowList(targets);
  return async (host, port, check, signal) => {
    if (isIP(host) !== 0) return isAllowed(host, port) ? probe(host, port, check, signal) : NOT_ALLOWED;
    // A lookup is traffic too, so there is none unless some address could be allowed.
    if (!targets.some(({ minPort, maxPort }) => port >= minPort && port <= maxPort)) return NOT_ALLOWED;
    const addresses = await resolve(resolver, host, check.timeoutMs);
    if (addresses === null) return 'the host name has no address';
    const allowed = addresses.filter((address) => isAllowed(address, port));
    // A service often listens in only one of the two families that its name has.
    const onePerFamily = Map.groupBy(allowed, (address) => isIP(address));
    let failure: string | null = NOT_ALLOWED;
    for (const [address] of onePerFamily.values())
      if (failure !== null) failure = await probe(address!, port, check, signal, host);
    return failure;
  };
}

function resolve(resolver: HostResolver, host: string, timeoutMs: number): Promise<string[] | null> {
  return new Promise((done) =>
    resolver.find(host, timeoutMs, (error, found) =>
      done(error === null ? (found?.map(({ address }) => address) ?? LOOPBACK) : null),
    ),
  );
}
