/** The certificate of `--auto-tls` and `--peer-auto-tls`: generated once and kept in the data folder. */
import { generateKeyPairSync, sign } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as x509 from '@peculiar/asn1-x509';
import { encodePem, parseKeyPair } from '@quorate/proto/tls';
import type { KeyPairFiles, SelfSignedOptions } from '../config/tls.ts';
import type { Env } from '../env.ts';
import { isMemoryRefusal } from '../errors.ts';
import { DAY_MS, EXPIRY_WARNING_MS, expiryMs } from './certificates.ts';

const ECDSA_WITH_SHA256 = '1.2.840.10045.4.3.2';
const ORGANIZATION = '2.5.4.10';
/** A client whose clock is behind must not find the certificate not yet valid. */
const BACKDATE_MS = 60 * 60_000;

/**
 * Writes a new pair, unless the files hold a usable one that is not about to expire. The folder must exist.
 */
export async function ensureSelfSigned(
  files: KeyPairFiles,
  options: SelfSignedOptions,
  env: Env,
): Promise<void> {
  if (await isUsable(files, env.wallMs())) return;
  const { cert, key } = generate(options, env);
  // The mode applies only to a new file. A pair that a crash tears is replaced at the next start.
  await rm(files.keyFile, { force: true });
  await writeFile(files.keyFile, key, { mode: 0o600, flush: true });
  await writeFile(files.certFile, cert, { flush: true });
  env.log.log('warn', 'generated a self-signed certificate', { file: files.certFile, hosts: options.hosts });
}

async function isUsable({ certFile, keyFile }: KeyPairFiles, nowMs: number): Promise<boolean> {
  try {
    const { chain } = parseKeyPair(await readFile(certFile), await readFile(keyFile));
    return expiryMs(chain) - nowMs > EXPIRY_WARNING_MS;
  } catch (error) {
    // A pair that cannot be read just now may be sound, and clients may trust only that certificate.
    const { syscall, code } = error as NodeJS.ErrnoException;
    if (syscall !== undefined && code !== 'ENOENT') throw error;
    if (isMemoryRefusal(error)) throw error;
    return false;
  }
}

function generate({ hosts, validityYears }: SelfSignedOptions, env: Env) {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const algorithm = new x509.AlgorithmIdentifier({ algorithm: ECDSA_WITH_SHA256 });
  const organization = new x509.AttributeTypeAndValue({
    type: ORGANIZATION,
    value: new x509.AttributeValue({ utf8String: 'quorate' }),
  });
  const name = new x509.Name([new x509.RelativeDistinguishedName([organization])]);
  const names = hosts.map(
    (host) => new x509.GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }),
  );
  // RFC 5280 forbids fractions of a second.
  const nowMs = Math.floor(env.wallMs() / 1_000) * 1_000;
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // The first byte keeps the number positive and its encoding minimal.
    serialNumber: Uint8Array.of(1, ...env.randomBytes(16)).buffer,
    signature: algorithm,
    issuer: name,
    subject: name,
    validity: new x509.Validity({
      notBefore: new Date(nowMs - BACKDATE_MS),
      notAfter: new Date(nowMs + validityYears * 365 * DAY_MS),
    }),
    subjectPublicKeyInfo: AsnConvert.parse(
      publicKey.export({ type: 'spki', format: 'der' }),
      x509.SubjectPublicKeyInfo,
    ),
    extensions: new x509.Extensions([
      extension(x509.id_ce_basicConstraints, new x509.BasicConstraints({ cA: false })),
      extension(
        x509.id_ce_extKeyUsage,
        new x509.ExtendedKeyUsage([x509.id_kp_serverAuth, x509.id_kp_clientAuth]),
      ),
      extension(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName(names)),
    ]),
  });
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), privateKey);
  const certificate = new x509.Certificate({
    tbsCertificate,
    signatureAlgorithm: algorithm,
    signatureValue: Uint8Array.from(signature).buffer,
  });
  return {
    cert: encodePem(Buffer.from(AsnConvert.serialize(certificate)), 'CERTIFICATE'),
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
  };
}

function extension(extnID: string, value: object): x509.Extension {
  return new x509.Extension({ extnID, extnValue: new OctetString(AsnConvert.serialize(value)) });
}
