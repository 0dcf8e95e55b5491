/** When certificates end, and how their keys are written. */
import type { KeyObject, X509Certificate } from 'node:crypto';

export const DAY_MS = 24 * 60 * 60_000;
/** How long before its end a certificate counts as expiring. */
export const EXPIRY_WARNING_MS = 30 * DAY_MS;

/** When the first of the certificates expires, in milliseconds since 1970. */
export function expiryMs(certificates: readonly X509Certificate[]): number {
  return Math.min(...certificates.map(({ validToDate }) => validToDate.getTime()));
}

export const keyToPem = (key: KeyObject): string => key.export({ type: 'pkcs8', format: 'pem' });
