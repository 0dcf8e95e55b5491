import { lookup } from 'node:dns/promises';

/** Resolves a host name, preferring IPv4 as Go does. */
export async function firstAddress(host: string): Promise<string> {
  return (await lookup(host, { order: 'ipv4first' })).address;
}
