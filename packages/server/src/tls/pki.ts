/**
 * `@quorate/server/pki`: the certificates that `quorate init` and `quorate join` make, in one private folder.
 *
 * Every member has the keys of both authorities. So each renews its own certificates without the others,
 * even after it was down for years, and any of them can admit a member.
 */
import { createPrivateKey, randomBytes, X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from './certificates.ts';
import { type IssuingEnv, issue, type KeyPair, keyToPem, renew, type Subject } from './x509.ts';

/** Roles do not apply on the peer port, so a user's certificate must not be accepted there. */
const AUTHORITIES = ['peer-ca', 'client-ca'] as const;
const ISSUERS = { peer: 'peer-ca', server: 'client-ca', root: 'client-ca' } as const;

type AuthorityName = (typeof AUTHORITIES)[number];
export type PairName = AuthorityName | keyof typeof ISSUERS;

export interface PemPair {
  readonly cert: string;
  readonly key: string;
}
export type Authorities = Readonly<Record<AuthorityName, PemPair>>;

const AUTHORITY_VALIDITY_MS = 30 * 365 * DAY_MS;
const VALIDITY_MS = 365 * DAY_MS;

export class Pki {
  readonly #folder: string;
  readonly #env: IssuingEnv;

  /** @param setupDirectory what `--setup-dir` names */
  constructor(setupDirectory: string, env: IssuingEnv) {
    this.#folder = join(setupDirectory, 'pki');
    this.#env = env;
  }

  pathOf(name: PairName, kind: 'crt' | 'key'): string {
    return join(this.#folder, `${name}.${kind}`);
  }

  read(name: PairName): PemPair {
    return {
      cert: readFileSync(this.pathOf(name, 'crt'), 'utf8'),
      key: readFileSync(this.pathOf(name, 'key'), 'utf8'),
    };
  }

  /** Writes all files of a new member. @param authorities those of the cluster, or null to found one */
  create(name: string, hosts: readonly string[], authorities: Authorities | null): void {
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    for (const authority of AUTHORITIES) {
      const commonName = `${authority} ${randomBytes(4).toString('hex')}`;
      const subject: Subject = { commonName, usage: 'authority', validityMs: AUTHORITY_VALIDITY_MS };
      this.#write(authority, authorities?.[authority] ?? toPem(issue(subject, null, this.#env)));
    }
    this.#write('peer', this.#issue('peer-ca', { commonName: name, usage: 'peer', hosts }));
    this.#write('server', this.#issue('client-ca', { commonName: name, usage: 'server', hosts }));
    this.#write('root', this.issueUser('root'));
  }

  issueUser(name: string, validityMs: number = VALIDITY_MS): PemPair {
    return this.#issue('client-ca', { commonName: name, usage: 'client', validityMs });
  }

  /**
   * Renews the certificates that have used up a third of their time, or are not valid yet because the clock
   * was wrong. One that the operator has replaced by another authority's stays.
   * @returns their names
   */
  renewDue(): PairName[] {
    const nowMs = this.#env.wallMs();
    return (Object.keys(ISSUERS) as (keyof typeof ISSUERS)[]).filter((name) => {
      const certificate = new X509Certificate(readFileSync(this.pathOf(name, 'crt')));
      const leftMs = certificate.validToDate.getTime() - nowMs;
      if (leftMs > (2 / 3) * VALIDITY_MS && certificate.validFromDate.getTime() <= nowMs) return false;
      const issuer = this.#pair(ISSUERS[name]);
      if (!certificate.verify(issuer.certificate.publicKey)) return false;
      replaceFile(this.pathOf(name, 'crt'), renew(certificate, VALIDITY_MS, issuer, this.#env).toString());
      return true;
    });
  }

  #issue(authority: AuthorityName, subject: Omit<Subject, 'validityMs'> & Partial<Subject>): PemPair {
    return toPem(issue({ validityMs: VALIDITY_MS, ...subject }, this.#pair(authority), this.#env));
  }

  #pair(name: PairName): KeyPair {
    const { cert, key } = this.read(name);
    return { certificate: new X509Certificate(cert), key: createPrivateKey(key) };
  }

  #write(name: PairName, { cert, key }: PemPair): void {
    replaceFile(this.pathOf(name, 'key'), key);
    replaceFile(this.pathOf(name, 'crt'), cert);
  }
}

const toPem = ({ certificate, key }: KeyPair): PemPair => ({
  cert: certificate.toString(),
  key: keyToPem(key),
});

/** Writes a private file whole or not at all. */
export function replaceFile(path: string, text: string): void {
  const next = `${path}.next`;
  // The mode applies only to a new file.
  rmSync(next, { force: true });
  writeFileSync(next, text, { mode: 0o600, flush: true });
  renameSync(next, path);
}
