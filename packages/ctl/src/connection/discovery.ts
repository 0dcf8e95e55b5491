/** Endpoints from DNS: SRV records of the service, TLS ones first. */
import { lookUpSrvUrls, resolveSrv } from '@quorate/go-compat/flags';
import { CommandError, ExitCode } from '../exit.ts';

export interface DiscoveryOptions {
  /** Appended to the service name: `_etcd-client-NAME._tcp`. */
  readonly serviceName: string;
  /** Whether plain records are used when there are no TLS ones. */
  readonly acceptInsecure: boolean;
}

export async function discover(domain: string, options: DiscoveryOptions): Promise<string[]> {
  const query = { domain, serviceSuffix: options.serviceName };
  const schemes = options.acceptInsecure ? undefined : (['https'] as const);
  const { urls: endpoints } = await lookUpSrvUrls('etcd-client', query, resolveSrv, schemes);
  if (endpoints.length === 0)
    throw new CommandError(ExitCode.ERROR, `no SRV records of etcd clients found for domain ${domain}`);
  return endpoints;
}
