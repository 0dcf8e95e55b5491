/** Options with which Node accepts the same servers as Go does. */
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, PeerCertificate } from 'node:tls';
import { coversHost, parseBundle, parseKeyPair } from './certificates.ts';
import { mayIssue, signedChain } from './chain.ts';

/** The contents of PEM files. */
export interface DialFiles {
  readonly ca?: Uint8Array | undefined;
  readonly cert?: Uint8Array | undefined;
  readonly key?: Uint8Array | undefined;
}

export interface DialOptions {
  readonly ca?: string[];
  readonly cert?: Buffer;
  readonly key?: Buffer;
  readonly allowPartialTrustChain?: boolean;
  readonly checkServerIdentity: (host: string, peer: PeerCertificate) => Error | undefined;
}

/** @throws Error if a file is unusable, or a certificate comes without its key */
export function dialOptions({ ca, cert, key }: DialFiles): DialOptions {
  if ((cert === undefined) !== (key === undefined))
    throw new Error('a certificate and its key must be given together');
  const pair = cert && key && parseKeyPair(Buffer.from(cert), Buffer.from(key));
  const trusted = ca === undefined ? [] : parseBundle(Buffer.from(ca));
  return {
    ...(pair && { cert: pair.cert, key: pair.key }),
    // Any certificate of the bundle ends a chain. Vault, for one, hands out the intermediate as the CA.
    ...(ca && { ca: trusted.map(String), allowPartialTrustChain: true }),
    checkServerIdentity(host, peer) {
      try {
        return checkHost(host, peer) ?? checkIssuers(peer, trusted);
      } catch (error) {
        // Node would not catch it, and the process would end.
        return error as Error;
      }
    },
  };
}

/** As in Go, only subject alternative names count. */
function checkHost(host: string, peer: PeerCertificate): Error | undefined {
  if (coversHost(new X509Certificate(peer.raw), host)) return undefined;
  // Node's error comes first, since callers know its code.
  return (
    process.getBuiltinModule('node:tls').checkServerIdentity(host, peer) ??
    new Error(`no subject alternative name of the certificate covers ${host}`)
  );
}

function checkIssuers(peer: PeerCertificate, trusted: readonly X509Certificate[]): Error | undefined {
  if (trusted.every(mayIssue) || signedChain(peer as DetailedPeerCertificate, trusted, Date.now()) !== null)
    return undefined;
  return new Error('the certificate chain does not lead to a trusted CA');
}
