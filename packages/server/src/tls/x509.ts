/** Writes X.509 certificates with P-256 keys. Node can read and verify certificates, but not make them. */
import { generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import type { Env } from '../env.ts';

export interface KeyPair {
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
}

export interface Subject {
  /** Without it, the certificate stands for no user. */
  readonly commonName?: string;
  readonly usage: 'authority' | 'server' | 'client' | 'peer';
  readonly hosts?: readonly string[];
  readonly validityMs: number;
}

export type IssuingEnv = Pick<Env, 'wallMs' | 'randomBytes'>;

const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';
const COMMON_NAME = '2.5.4.3';
const ORGANIZATION = '2.5.4.10';
/** A client whose clock is behind must not find the certificate not yet valid. */
const BACKDATE_MS = 60 * 60_000;
const PURPOSES = {
  server: [x509.id_kp_serverAuth],
  client: [x509.id_kp_clientAuth],
  peer: [x509.id_kp_serverAuth, x509.id_kp_clientAuth],
};

/** Makes a key and its certificate. @param issuer null for a certificate that signs itself */
export function issue(subject: Subject, issuer: KeyPair | null, env: IssuingEnv): KeyPair {
  const { publicKey, privateKey: key } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const name = nameOf(subject);
  const body = new x509.TBSCertificate({
    version: x509.Version.v3,
    signature: new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 }),
    subject: name,
    issuer: issuer === null ? name : bodyOf(issuer.certificate).subject,
    subjectPublicKeyInfo: AsnConvert.parse(spkiOf(publicKey), x509.SubjectPublicKeyInfo),
    extensions: new x509.Extensions(
      extensionsOf(subject, publicKey, issuer === null ? idOf(publicKey) : keyIdOf(issuer.certificate)),
    ),
  });
  return { key, certificate: signed(body, subject.validityMs, issuer?.key ?? key, env) };
}

/** The same certificate with new dates. Its key stays, so only one file has to be replaced. */
export function renew(
  certificate: X509Certificate,
  validityMs: number,
  issuer: KeyPair,
  env: IssuingEnv,
): X509Certificate {
  return signed(bodyOf(certificate), validityMs, issuer.key, env);
}

export const keyToPem = (key: KeyObject): string => key.export({ type: 'pkcs8', format: 'pem' });

const bodyOf = ({ raw }: X509Certificate): x509.TBSCertificate =>
  AsnConvert.parse(raw, x509.Certificate).tbsCertificate;
const spkiOf = (key: KeyObject): Buffer => key.export({ type: 'spki', format: 'der' });

/** Strict verifiers, such as Python's, demand key identifiers. Any unique bytes of the key will do. */
const idOf = (key: KeyObject): Uint8Array => Uint8Array.from(spkiOf(key).subarray(-20));

/** Another program may have made the authority, with an identifier of its own choice or none. */
function keyIdOf(authority: X509Certificate): Uint8Array | null {
  const found = bodyOf(authority).extensions?.find(
    ({ extnID }) => extnID === x509.id_ce_subjectKeyIdentifier,
  );
  return found ? new Uint8Array(AsnConvert.parse(found.extnValue, x509.SubjectKeyIdentifier).buffer) : null;
}

function nameOf({ commonName }: Subject): x509.Name {
  const part = (type: string, utf8String: string): x509.RelativeDistinguishedName =>
    new x509.RelativeDistinguishedName([
      new x509.AttributeTypeAndValue({ type, value: new x509.AttributeValue({ utf8String }) }),
    ]);
  return new x509.Name([
    part(ORGANIZATION, 'quorate'),
    ...(commonName === undefined ? [] : [part(COMMON_NAME, commonName)]),
  ]);
}

function extensionsOf(
  { usage, hosts = [] }: Subject,
  key: KeyObject,
  issuerId: Uint8Array | null,
): x509.Extension[] {
  const extension = (extnID: string, value: object, critical = false): x509.Extension =>
    new x509.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
  const names = hosts.map(
    (host) => new x509.GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }),
  );
  return [
    extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: usage === 'authority' }), true),
    extension(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(idOf(key))),
    ...(issuerId === null
      ? []
      : [
          extension(
            x509.id_ce_authorityKeyIdentifier,
            new x509.AuthorityKeyIdentifier({ keyIdentifier: new x509.KeyIdentifier(issuerId) }),
          ),
        ]),
    usage === 'authority'
      ? extension(
          x509.id_ce_keyUsage,
          new x509.KeyUsage(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign),
          true,
        )
      : extension(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage(PURPOSES[usage])),
    ...(names.length === 0
      ? []
      : [extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(names))]),
  ];
}

function signed(
  body: x509.TBSCertificate,
  validityMs: number,
  key: KeyObject,
  env: IssuingEnv,
): X509Certificate {
  // RFC 5280 forbids fractions of a second.
  const nowMs = Math.floor(env.wallMs() / 1_000) * 1_000;
  const tbsCertificate = new x509.TBSCertificate({
    ...body,
    // The first byte keeps the number positive and its encoding minimal.
    serialNumber: Uint8Array.of(1, ...env.randomBytes(16)).buffer,
    validity: new x509.Validity({
      notBefore: new Date(nowMs - BACKDATE_MS),
      notAfter: new Date(nowMs + validityMs),
    }),
  });
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), key);
  const certificate = new x509.Certificate({
    tbsCertificate,
    signatureAlgorithm: body.signature,
    signatureValue: Uint8Array.from(signature).buffer,
  });
  return new X509Certificate(Buffer.from(AsnConvert.serialize(certificate)));
}
