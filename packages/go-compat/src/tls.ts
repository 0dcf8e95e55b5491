/**
 * What server and client share of TLS: files are read, and host names matched, as etcd's programs do.
 * `node:tls` is loaded on use, since a member without TLS imports this too.
 */
export {
  alternativeNames,
  coversHost,
  type KeyPair,
  parseBundle,
  parseCertificates,
  parseKeyPair,
} from './tls/certificates.ts';
export { isSelfIssued, mayIssue, signedChain } from './tls/chain.ts';
export { type DialFiles, type DialOptions, dialOptions } from './tls/dial.ts';
export { parsePrivateKey, parsePublicKey } from './tls/keys.ts';
export { decodePem, encodePem } from './tls/pem.ts';
