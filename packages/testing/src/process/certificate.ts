/** Certificates and revocation lists for tests, made by the `openssl` program. */
import { execFileSync } from 'node:child_process';
import { generateKeyPairSync, randomBytes, X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export interface CertificateOptions {
  /** Subject alternative names in OpenSSL's syntax; empty for none. The loopback names by default. */
  readonly names?: string;
  /** Start and end of validity, in days from now. */
  readonly days?: readonly [from: number, to: number];
  readonly isCa?: boolean;
  /** Extended key usage; both by default. */
  readonly usage?: 'serverAuth' | 'clientAuth';
  /** In OpenSSL's syntax, in place of all those that the other options give. */
  readonly extensions?: string;
  /** Hexadecimal, an even number of digits; random by default. */
  readonly serial?: string;
  /** PEM; a new P-256 key by default. */
  readonly key?: string;
}

const CA_CONFIG = `[ca]
default_ca = test
[test]
database = index
serial = serial
new_certs_dir = .
default_md = sha256
unique_subject = no
crl_extensions = crl
policy = policy
[policy]
organizationName = optional
commonName = optional
[crl]
authorityKeyIdentifier = keyid
`;

export class TestCertificate {
  readonly certFile: string;
  readonly keyFile: string;
  /** PEM, as is `key`. */
  readonly cert: string;
  readonly key: string;
  readonly #folder: string;

  /** A root CA. Its files, and those of everything it issues, go below `folder`, which the caller removes. */
  static authority(folder: string, commonName: string, options: CertificateOptions = {}): TestCertificate {
    return new TestCertificate(folder, null, commonName, { ...options, isCa: true });
  }

  private constructor(
    parent: string,
    issuer: TestCertificate | null,
    commonName: string,
    options: CertificateOptions,
  ) {
    const { days = [-1, 365], serial = `01${randomBytes(8).toString('hex')}` } = options;
    this.#folder = mkdtempSync(join(parent, 'certificate-'));
    this.certFile = join(this.#folder, 'cert.pem');
    this.keyFile = join(this.#folder, 'key.pem');
    this.key = options.key ?? newKey();
    const files = {
      'key.pem': this.key,
      config: CA_CONFIG,
      index: '',
      serial,
      extensions: options.extensions ?? extensions(options),
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(this.#folder, name), text);
    this.#openssl(
      'req -new -key key.pem -out request -subj',
      commonName === '' ? '/O=test' : `/CN=${commonName}`,
    );
    this.#openssl(
      'ca -config config -batch -preserveDN -notext -in request -extfile extensions -out cert.pem',
      ...['-startdate', timestamp(days[0]), '-enddate', timestamp(days[1])],
      ...(issuer === null ? ['-selfsign'] : ['-cert', issuer.certFile]),
      ...['-keyfile', (issuer ?? this).keyFile],
    );
    this.cert = readFileSync(this.certFile, 'utf8');
  }

  /** In upper-case hexadecimal. */
  get serial(): string {
    return new X509Certificate(this.cert).serialNumber;
  }

  /** @param commonName empty for a subject without one */
  issue(commonName: string, options: CertificateOptions = {}): TestCertificate {
    return new TestCertificate(dirname(this.#folder), this, commonName, options);
  }

  /** A list signed by this CA that revokes exactly these certificates. */
  revocationList(revoked: readonly { readonly serial: string }[], format: 'DER' | 'PEM' = 'DER'): Buffer {
    const dates = `${timestamp(365)}\t${timestamp(-1)},keyCompromise`;
    const rows = revoked.map(({ serial }) => `R\t${dates}\t${serial}\tunknown\t/CN=revoked\n`);
    writeFileSync(join(this.#folder, 'index'), rows.join(''));
    const pem = this.#openssl('ca -config config -gencrl -crldays 1 -cert cert.pem -keyfile key.pem');
    return format === 'PEM' ? pem : Buffer.from(pem.toString().replace(/-----.*-----/g, ''), 'base64');
  }

  #openssl(words: string, ...more: string[]): Buffer {
    return execFileSync('openssl', [...words.split(' '), ...more], { cwd: this.#folder, stdio: 'pipe' });
  }
}

function newKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

function extensions({ isCa, usage, names = 'IP:127.0.0.1,DNS:localhost' }: CertificateOptions): string {
  if (isCa)
    return 'basicConstraints = critical,CA:TRUE\nkeyUsage = keyCertSign,cRLSign\nsubjectKeyIdentifier = hash\n';
  return `extendedKeyUsage = ${usage ?? 'serverAuth,clientAuth'}\n${names === '' ? '' : `subjectAltName = ${names}\n`}`;
}

/** `YYMMDDhhmmssZ`. */
function timestamp(daysFromNow: number): string {
  const text = new Date(Date.now() + daysFromNow * 86_400_000).toISOString();
  return `${text.replace(/\D/g, '').slice(2, 14)}Z`;
}
