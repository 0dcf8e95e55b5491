/**
 * The certificates, keys, CA bundle and revocation list of one scope, kept in step with their files.
 *
 * Each is reloaded on its own, so that a broken certificate cannot hold back a revocation.
 */
import { constants, type X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls';
import { type KeyPair, parseBundle, parseKeyPair } from '@quorate/go-compat/tls';
import type { KeyPairFiles, TlsConfig } from '../config/tls.ts';
import type { Env, Timer } from '../env.ts';
import { ThrottledLog } from '../logging/throttled-log.ts';
import type { MetricsSink, MetricsSource } from '../telemetry/metrics-source.ts';
import { DAY_MS, EXPIRY_WARNING_MS, expiryMs } from './certificates.ts';
import { parseCrl } from './crl.ts';
import { Reloadable } from './reloadable.ts';

export const RELOAD_INTERVAL_MS = 1_000;
/** A round of reads that takes this long is reported as failed. */
const STUCK_READ_MS = 10_000;

export type Role = 'accept' | 'dial';

/** The keys are the values of the metrics' `kind` label. */
type Files = {
  readonly certificate: Reloadable<KeyPair> | null;
  readonly client_certificate: Reloadable<KeyPair> | null;
  readonly ca: Reloadable<X509Certificate[]> | null;
  readonly crl: Reloadable<ReadonlySet<string>> | null;
};

/** The credentials in force, in a form that can be sent to another thread. */
export interface CredentialsCopy {
  readonly contexts: Readonly<Record<Role, SecureContextOptions>>;
  readonly trusted: readonly X509Certificate[];
  readonly revoked: ReadonlySet<string>;
}

/** Credentials that follow files, or another thread's. */
export type CredentialSource = Pick<Credentials, keyof Credentials>;

export class Credentials implements MetricsSource {
  readonly #config: TlsConfig;
  readonly #env: Env;
  readonly #files: Files;
  readonly #expiryLog: ThrottledLog;
  #contexts: Partial<Record<Role, SecureContext>> = {};
  #timer: Timer | null = null;
  #isClosed = false;
  #isStuck = false;
  #onChange = (): void => {};
  /** The latest round of reads. */
  #round: Promise<void> = Promise.resolve();

  /** @throws ConfigError when a file is missing or unusable */
  static async load(config: TlsConfig, env: Env): Promise<Credentials> {
    const { keyPair, dialKeyPair, trustedCaFile: ca, crlFile: crl } = config;
    return new Credentials(config, env, {
      certificate: keyPair === null ? null : await loadKeyPair(keyPair, env),
      client_certificate: dialKeyPair === null ? null : await loadKeyPair(dialKeyPair, env),
      ca: ca === null ? null : await Reloadable.load({ paths: [ca], parse: parseBundle }),
      crl: crl === null ? null : await Reloadable.load({ paths: [crl], parse: parseCrl }),
    });
  }

  private constructor(config: TlsConfig, env: Env, files: Files) {
    this.#config = config;
    this.#env = env;
    this.#files = files;
    this.#expiryLog = new ThrottledLog(env, DAY_MS);
  }

  get trusted(): readonly X509Certificate[] {
    return this.#files.ca?.value ?? [];
  }

  /** @param serial in the form of `serialOf` */
  isRevoked(serial: string): boolean {
    return this.#files.crl?.value.has(serial) ?? false;
  }

  /** For new connections. */
  context(role: Role): SecureContext {
    this.#contexts[role] ??= createSecureContext(this.#contextOptions(role));
    return this.#contexts[role];
  }

  copy(): CredentialsCopy {
    return {
      contexts: { accept: this.#contextOptions('accept'), dial: this.#contextOptions('dial') },
      trusted: this.trusted,
      revoked: this.#files.crl?.value ?? new Set(),
    };
  }

  #contextOptions(role: Role): SecureContextOptions {
    const { certificate, client_certificate, ca } = this.#files;
    const pair = (role === 'dial' ? (client_certificate ?? certificate) : certificate)?.value;
    return {
      ...this.#config.protocol,
      ...(pair === undefined ? {} : { cert: pair.cert, key: pair.key }),
      ...(ca === null ? {} : { ca: ca.value.map(String) }),
      // As in etcd, any certificate of the bundle ends a chain, not only a root.
      allowPartialTrustChain: true,
      honorCipherOrder: true,
      // A resumed session would skip verification, and a renegotiation could change the verified identity.
      secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
    };
  }

  /** Polls the files and warns about expiry until `close`. */
  watch(onChange: () => void): void {
    if (this.#isClosed) return;
    this.#warnOfExpiry();
    this.#onChange = onChange;
    this.#timer = this.#env.setTimer(RELOAD_INTERVAL_MS, async () => {
      this.#timer = this.#env.setTimer(STUCK_READ_MS, () => {
        this.#isStuck = true;
        this.#env.log.log('warn', 'reading a TLS file hangs; none is reloaded meanwhile', {
          scope: this.#config.scope,
        });
      });
      await this.reload();
      this.#timer.cancel();
      this.#isStuck = false;
      this.watch(onChange);
    });
  }

  /** Reads the files now, after any round that is under way. */
  reload(): Promise<void> {
    const { crl, ca, certificate, client_certificate } = this.#files;
    const changed = (): void => {
      this.#contexts = {};
      this.#onChange();
    };
    this.#round = this.#round.then(async () => {
      // One at a time, so that a hung mount cannot take the whole thread pool from the WAL.
      for (const file of [crl, ca, certificate, client_certificate])
        await file?.reload(this.#env.log, changed);
    });
    return this.#round;
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  collect(sink: MetricsSink): void {
    const { scope } = this.#config;
    for (const { kind, atMs } of this.#expiries()) {
      sink.value('quorate_tls_expiry_timestamp_seconds', atMs / 1_000, { scope, kind });
    }
    for (const [kind, file] of Object.entries(this.#files)) {
      if (file !== null)
        sink.value('quorate_tls_last_reload_successful', Number(file.isCurrent && !this.#isStuck), {
          scope,
          kind,
        });
    }
  }

  #expiries(): { kind: string; atMs: number }[] {
    const files = this.#files;
    return Object.entries({
      certificate: files.certificate?.value.chain,
      client_certificate: files.client_certificate?.value.chain,
      ca: files.ca?.value,
    }).flatMap(([kind, chain]) => (chain === undefined ? [] : { kind, atMs: expiryMs(chain) }));
  }

  #warnOfExpiry(): void {
    for (const { kind, atMs } of this.#expiries()) {
      const leftMs = atMs - this.#env.wallMs();
      if (leftMs > EXPIRY_WARNING_MS) continue;
      const fields = { scope: this.#config.scope, kind, 'not-after': new Date(atMs).toISOString() };
      if (leftMs > 0)
        this.#expiryLog.log(`${kind} expiring`, 'warn', 'a TLS certificate expires soon', fields);
      else this.#expiryLog.log(`${kind} expired`, 'error', 'a TLS certificate has expired', fields);
    }
  }
}

function loadKeyPair({ certFile, keyFile }: KeyPairFiles, env: Env): Promise<Reloadable<KeyPair>> {
  return Reloadable.load({
    paths: [certFile, keyFile],
    parse: parseKeyPair,
    checkReplacement({ chain }) {
      const { validFromDate, validToDate } = chain[0]!;
      if (env.wallMs() < validFromDate.getTime()) throw new Error('the certificate is not valid yet');
      if (env.wallMs() > validToDate.getTime()) throw new Error('the certificate has expired');
    },
  });
}
