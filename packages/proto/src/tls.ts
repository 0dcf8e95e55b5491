/** What server and client share of TLS: files are read, and host names matched, as etcd's programs do. */
export {
  alternativeNames,
  coversHost,
  type KeyPair,
  parseBundle,
  parseCertificates,
  parseKeyPair,
  withoutEnd,
} from './tls/certificates.ts';
export { checkHost, type DialFiles, type DialOptions, dialOptions } from './tls/dial.ts';
export { parsePrivateKey, parsePublicKey } from './tls/keys.ts';
export { decodePem, encodePem } from './tls/pem.ts';
