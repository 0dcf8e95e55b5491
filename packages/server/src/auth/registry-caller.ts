/**
 * The identity under which members run the service registry. Its rights are fixed here, not in a role: it
 * reads the registry and the SkyDNS records, and writes single derived records. It cannot change a
 * registration or an existing lease. The applier enforces this, so all members must agree on these rules.
 */
import type { Metadata } from '@quorate/grpc-server';
import { type Access, type Caller, NO_PASSWORD_ID, read } from '../operation/access.ts';
import { KeyRanges } from './key-ranges.ts';

/** No user, token or certificate can have the empty name. */
export const REGISTRY_CALLER: Caller = { user: '', passwordId: NO_PASSWORD_ID };

/** Recognized by object identity, so it cannot be presented over the network. */
export const REGISTRY_CREDENTIALS: Metadata = { get: () => undefined, entries: () => [] };

const READABLE = new KeyRanges(
  ['/quorate/services', '/skydns'].map((path) => read(Buffer.from(`${path}/`), Buffer.from(`${path}0`))),
);
const WRITABLE = /^\/(quorate\/services\/[^/]+\/(health|endpoints)|skydns)\//;

/** Includes `ANY_USER`, with which the interceptor asks whether a caller is still known. */
export function isRegistryAccess(access: Access): boolean {
  return access.every((need) => {
    if (need.kind === 'read') return READABLE.covers(need);
    return (
      need.kind === 'write' &&
      need.rangeEnd.length === 0 &&
      WRITABLE.test(Buffer.from(need.key).toString('latin1'))
    );
  });
}
