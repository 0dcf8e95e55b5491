/** SkyDNS's layout: the name `a.web.example.org` is the key `/skydns/org/example/web/a`. */
import type { Instance } from '@quorate/client/recipes';
import * as v from 'valibot';
import type { Zone } from '../config/registry.ts';

export const SKYDNS_PREFIX = '/skydns/';

/** How long resolvers may cache an answer, or the lack of one. */
export const DNS_TTL_SEC = 5;

const unsigned = (bits: number) => v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(2 ** bits - 1));
const Uint16 = unsigned(16);

export const SkyDnsRecord = v.object({
  host: v.optional(v.string(), ''),
  port: v.optional(Uint16, 0),
  priority: v.optional(Uint16, 10),
  weight: v.optional(Uint16, 100),
  text: v.optional(v.pipe(v.string(), v.maxLength(4096)), ''),
  ttl: v.optional(unsigned(31), DNS_TTL_SEC),
});

/** Marks a record that the registry wrote. It never changes or deletes any other. */
export const ManagedRecord = v.object({ managedBy: v.literal('quorate') });

export function recordOf({ address, port, weight, tags }: Instance): string {
  return JSON.stringify({
    host: address,
    port,
    weight,
    text: tags.join(' '),
    ttl: DNS_TTL_SEC,
    managedBy: 'quorate',
  });
}

export function keyOfName(name: string): string {
  return SKYDNS_PREFIX + name.split('.').reverse().join('/');
}

export function nameOfKey(key: string): string {
  return key.slice(SKYDNS_PREFIX.length).split('/').reverse().join('.');
}

export function isExposed({ services }: Zone, service: string): boolean {
  return services.includes('*') || services.includes(service);
}
