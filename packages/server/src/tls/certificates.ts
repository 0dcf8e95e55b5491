/** Questions about the dates and the chains of certificates. Pure functions over `node:crypto`. */
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate } from 'node:tls';

export const DAY_MS = 24 * 60 * 60_000;
/** How long before its end a certificate counts as expiring. */
export const EXPIRY_WARNING_MS = 30 * DAY_MS;
const MAX_CHAIN_LENGTH = 16;

/** When the first of the certificates expires, in milliseconds since 1970. */
export function expiryMs(certificates: readonly X509Certificate[]): number {
  return Math.min(...certificates.map(({ validToDate }) => validToDate.getTime()));
}

export function isSelfIssued(certificate: X509Certificate): boolean {
  return certificate.subject === certificate.issuer;
}

/**
 * The chain from a peer's certificate to a trusted one, or null when there is none. Node does not expose the
 * chain that OpenSSL verified, so each signature and each issuer's dates are checked again here. It goes on
 * above a trusted intermediate as far as issuers are known, since one of those may be revoked.
 */
export function signedChain(
  peer: DetailedPeerCertificate,
  trusted: readonly X509Certificate[],
  nowMs: number,
): X509Certificate[] | null {
  const isCurrent = ({ validFromDate, validToDate }: X509Certificate): boolean =>
    validFromDate.getTime() <= nowMs && nowMs <= validToDate.getTime();
  const chain = [new X509Certificate(peer.raw)];
  let next: DetailedPeerCertificate | undefined = peer.issuerCertificate;
  let isTrusted = false;
  while (chain.length < MAX_CHAIN_LENGTH) {
    const last = chain.at(-1)!;
    isTrusted ||= trusted.some(({ raw }) => raw.equals(last.raw));
    if (isTrusted && isSelfIssued(last)) break;
    const presented = next === undefined ? null : new X509Certificate(next.raw);
    const candidates = presented?.ca ? [...trusted, presented] : trusted;
    const issuer = candidates.find(
      (each) => isCurrent(each) && last.checkIssued(each) && last.verify(each.publicKey),
    );
    if (issuer === undefined) break;
    chain.push(issuer);
    next = next?.issuerCertificate;
  }
  return isTrusted ? chain : null;
}
