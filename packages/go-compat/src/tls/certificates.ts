/** Key pairs, CA bundles, and the hosts that a certificate is for. */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { parsePrivateKey } from './keys.ts';
import { decodePem, notFoundIn } from './pem.ts';

export interface KeyPair {
  /** PEM, as is `key`. */
  readonly cert: Buffer;
  readonly key: Buffer;
  /** The leaf first. */
  readonly chain: readonly X509Certificate[];
}

/** @throws Error unless the file holds at least one certificate and all are well-formed */
export function parseCertificates(file: Buffer): X509Certificate[] {
  const certificates = decodePem(file, 'CERTIFICATE').map((der) => {
    try {
      return new X509Certificate(der);
    } catch (cause) {
      throw new Error('a CERTIFICATE block is damaged', { cause });
    }
  });
  if (certificates.length === 0) throw notFoundIn(file, 'certificate');
  return certificates;
}

/**
 * The trusted certificates, among which every chain of issuers has an end, as Node requires.
 * @throws Error as `parseCertificates` does, or if a chain has none
 */
export function parseBundle(file: Buffer): X509Certificate[] {
  const all = parseCertificates(file);
  const roots = all.filter((each) => each.checkIssued(each));
  // A root vouches for all that another certificate for its name and key does.
  const hasRoot = ({ subject, publicKey }: X509Certificate) =>
    roots.some((root) => root.subject === subject && root.publicKey.equals(publicKey));
  const redundant = withoutEnd(all).filter(hasRoot);
  const kept = all.filter((certificate) => !redundant.includes(certificate));
  if (withoutEnd(kept).length > 0) throw new Error('a chain of CAs has no end: list each CA as a root');
  return kept;
}

/** Those from which issuer after issuer can be followed for ever. */
export function withoutEnd<T extends { checkIssued(issuer: T): boolean }>(certificates: readonly T[]): T[] {
  let left = certificates.filter((each) => !each.checkIssued(each));
  for (;;) {
    const next = left.filter((each) => left.some((issuer) => each.checkIssued(issuer)));
    if (next.length === left.length) return left;
    left = next;
  }
}

/** @throws Error unless the pair can be used for TLS; the message never quotes the key */
export function parseKeyPair(certFile: Buffer, keyFile: Buffer): KeyPair {
  const chain = parseCertificates(certFile);
  const privateKey = parsePrivateKey(keyFile);
  if (!chain[0]!.checkPrivateKey(privateKey))
    throw new Error('the private key does not match the certificate');
  // Encoded anew, because OpenSSL is stricter than Go about the layout of a file.
  const cert = Buffer.from(chain.join(''));
  const key = Buffer.from(privateKey.export({ type: 'pkcs8', format: 'pem' }));
  // OpenSSL has rules of its own, such as a minimum key size.
  process.getBuiltinModule('node:tls').createSecureContext({ cert, key });
  return { cert, key, chain };
}

/** Whether a subject alternative name covers the host name or IP address. The common name does not count. */
export function coversHost(certificate: X509Certificate, host: string): boolean {
  // A certificate names an IPv6 address without its zone.
  const address = host.includes(':') ? host.replace(/%.*$/, '') : host;
  if (isIP(address) !== 0) return certificate.checkIP(address) !== undefined;
  // OpenSSL would read a leading dot as "any subdomain".
  if (host === '' || host.startsWith('.')) return false;
  const name = host.replace(/\.$/, '');
  if (certificate.checkHost(name, { subject: 'never', partialWildcards: false }) !== undefined) return true;
  // Go also takes a name that ends in a dot, if the host is written the same way.
  if (alternativeNames(certificate, 'DNS').includes(host.toLowerCase())) return true;
  // Unlike OpenSSL, Go takes a wildcard before a single label: `*.etcd` for the pods of a StatefulSet.
  const domain = /^\w[\w-]*((?:\.\w[\w-]*)+)$/.exec(name)?.[1];
  return domain !== undefined && alternativeNames(certificate, 'DNS').includes(`*${domain.toLowerCase()}`);
}

/** The subject alternative names of one type, in lower case. */
export function alternativeNames(certificate: X509Certificate, type: 'DNS' | 'IP Address'): string[] {
  // Node escapes commas inside a name, so the separator is unambiguous.
  return (certificate.subjectAltName?.split(', ') ?? [])
    .filter((entry) => entry.startsWith(`${type}:`))
    .map((entry) => entry.slice(type.length + 1).toLowerCase());
}
