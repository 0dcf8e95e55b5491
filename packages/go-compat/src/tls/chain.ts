/** Who has signed whom, where OpenSSL's verdict is not enough. */
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate } from 'node:tls';

const MAX_CHAIN_LENGTH = 16;
/** The tag of the version, which a certificate of version 1 leaves out. */
const VERSION_TAG = 0xa0;

/**
 * Whether a trusted certificate vouches for others, and not only for itself. As in Go, it must say that it is
 * a CA, unless it is of version 1 and cannot.
 */
export function mayIssue({ ca, raw }: X509Certificate): boolean {
  const contentAt = (at: number): number => at + 2 + Math.max(0, raw[at + 1]! - 0x80);
  return ca || raw[contentAt(contentAt(0))] !== VERSION_TAG;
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
      (each) => mayIssue(each) && isCurrent(each) && last.checkIssued(each) && last.verify(each.publicKey),
    );
    if (issuer === undefined) break;
    chain.push(issuer);
    next = next?.issuerCertificate;
  }
  return isTrusted ? chain : null;
}
