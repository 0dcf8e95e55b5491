/** Where a member serves, as the options of the setup's commands give it. */
import { once } from 'node:events';
import { createServer, isIP } from 'node:net';
import { hostname } from 'node:os';
import { ConfigError, UsageError } from '@quorate/server';
import { hostOf, listenHostOf, type Place, urlOf } from './folder.ts';
import { numberOf, type Values } from './options.ts';

/** The host in the form that `hostOf` gives it. An IPv6 address may have the brackets of a URL. */
export function parseHost(text: string): string {
  const host = text.toLowerCase().replace(/^\[(.*)\]$/, '$1');
  if (/^(0\.0\.0\.0|[0:]+)$/.test(host))
    throw new UsageError(
      `--host must be an address at which others reach this machine, which ${host} is not`,
    );
  if (isIP(host) !== 0 && URL.canParse(urlOf(host, 1))) return hostOf(urlOf(host, 1));
  if (/^[a-z\d]([a-z\d.-]*[a-z\d])?$/.test(host)) return host;
  throw new UsageError(
    /:\d+$|\//.test(host)
      ? '--host takes neither a scheme nor a port: give the ports in --client-port and --peer-port'
      : `--host must be a host name or an IP address, which ${JSON.stringify(text)} is not`,
  );
}

/** Tries the ports, since a member that cannot start would stay in the cluster as its only learner. */
export async function placeOf(values: Values): Promise<Place> {
  const host = parseHost(values.host ?? hostname());
  const name = values.name ?? host;
  if (!/^[\w.:-]{1,64}$/.test(name))
    throw new UsageError('--name may have up to 64 letters, digits, dots and dashes');
  const [clientPort, peerPort] = [
    numberOf(values, 'client-port', 65_535),
    numberOf(values, 'peer-port', 65_535),
  ];
  if (clientPort === peerPort) throw new UsageError('--client-port and --peer-port must differ');
  for (const port of [clientPort, peerPort]) {
    await using probe = createServer().listen(port, listenHostOf(host));
    await once(probe, 'listening').catch(({ message }: Error) => {
      throw new ConfigError(message);
    });
  }
  return { name, host, clientPort, peerPort };
}
