/**
 * `--auth-token`, `--auth-token-ttl` and `--bcrypt-cost`. Keys are read and checked here, before anything
 * starts.
 */
import type { KeyObject } from 'node:crypto';
import { createPublicKey, createSecretKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { parseDurationMs } from '@quorate/go-compat/flags';
import { parsePrivateKey, parsePublicKey } from '@quorate/go-compat/tls';
import { ConfigError } from './errors.ts';
import type { Settings } from './settings.ts';

export interface AuthConfig {
  readonly bcryptCost: number;
  readonly simpleTokenTtlMs: number;
  /** Null: tokens are simple ones. */
  readonly jwt: JwtOptions | null;
}

export const DEFAULT_AUTH: AuthConfig = { bcryptCost: 10, simpleTokenTtlMs: 300_000, jwt: null };

const JWT_OPTIONS = ['sign-method', 'pub-key', 'priv-key', 'ttl'];
const ALGORITHM = /^((RS|PS|ES|HS)(256|384|512)|EdDSA)$/;
const CURVES: Readonly<Record<string, string>> = {
  ES256: 'prime256v1',
  ES384: 'secp384r1',
  ES512: 'secp521r1',
};

/** @throws ConfigError */
export function authConfig(settings: Settings, warnings: string[]): AuthConfig {
  const cost = settings.number('bcrypt-cost');
  if (cost > 31) throw new ConfigError('--bcrypt-cost must be 4 to 31');
  const isValidCost = cost >= 4;
  if (!isValidCost) warnings.push(`--bcrypt-cost must be 4 to 31: using ${DEFAULT_AUTH.bcryptCost}`);
  try {
    return {
      bcryptCost: isValidCost ? cost : DEFAULT_AUTH.bcryptCost,
      simpleTokenTtlMs: settings.number('auth-token-ttl') * 1000 || DEFAULT_AUTH.simpleTokenTtlMs,
      jwt: parseTokenOptions(settings.string('auth-token')),
    };
  } catch (error) {
    throw new ConfigError(`--auth-token: ${(error as Error).message}`);
  }
}

function parseTokenOptions(text: string): JwtOptions | null {
  const [type, ...pairs] = text.split(',');
  if (type === 'simple' || text === '') return null;
  if (type !== 'jwt') throw new Error('the type must be "simple" or "jwt"');
  const options = new Map<string, string>();
  for (const pair of pairs) {
    const [name = '', value, ...rest] = pair.split('=');
    if (value === undefined || rest.length > 0 || options.has(name))
      throw new Error('options are written name=value, each name once');
    if (!JWT_OPTIONS.includes(name))
      throw new Error(`the options are ${JWT_OPTIONS.join(', ')}, not "${name}"`);
    options.set(name, value);
  }
  const algorithm = options.get('sign-method') ?? '';
  if (!ALGORITHM.test(algorithm))
    throw new Error('sign-method must be RS, PS, ES or HS followed by 256, 384 or 512, or EdDSA');
  const ttlMs = parseDurationMs(options.get('ttl') || '5m');
  if (ttlMs <= 0) throw new Error('ttl must be positive');
  return { algorithm, ttlMs, ...readKeys(algorithm, options.get('priv-key'), options.get('pub-key')) };
}

function readKeys(algorithm: string, privateFile = '', publicFile = '') {
  if (algorithm.startsWith('HS')) {
    const secret = readKey(privateFile, createSecretKey);
    if (!secret?.symmetricKeySize) throw new Error(`${algorithm} needs priv-key, a file with the secret`);
    return { signingKey: secret, verifyingKey: secret };
  }
  const signingKey = readKey(privateFile, parsePrivateKey);
  const derived = signingKey === null ? null : createPublicKey(signingKey);
  const verifyingKey = readKey(publicFile, parsePublicKey) ?? derived;
  if (verifyingKey === null) throw new Error(`${algorithm} needs priv-key, or pub-key to verify only`);
  checkKeyType(algorithm, verifyingKey);
  if (derived !== null) checkKeyType(algorithm, derived);
  if (derived?.equals(verifyingKey) === false) throw new Error("public and private keys don't match");
  return { signingKey, verifyingKey };
}

function readKey(file: string, parse: (bytes: Buffer) => KeyObject): KeyObject | null {
  if (file === '') return null;
  const bytes = readFileSync(file);
  try {
    return parse(bytes);
  } catch (error) {
    throw new Error(`${file}: ${(error as Error).message}`);
  }
}

/** RFC 7518, 3.3 to 3.5, and RFC 8037. */
function checkKeyType(
  algorithm: string,
  { asymmetricKeyType: type, asymmetricKeyDetails: details }: KeyObject,
): void {
  const curve = CURVES[algorithm];
  if (curve !== undefined) {
    if (details?.namedCurve !== curve) throw new Error(`${algorithm} needs a key on the curve ${curve}`);
  } else if (algorithm === 'EdDSA') {
    if (type !== 'ed25519') throw new Error('EdDSA needs an Ed25519 key');
  } else if (type !== 'rsa' || details!.modulusLength! < 2048) {
    throw new Error(`${algorithm} needs an RSA key of at least 2048 bits`);
  }
}

export interface JwtOptions {
  /** The only one that is accepted, by its name in RFC 7518: `RS256`. */
  readonly algorithm: string;
  /** Null: this member verifies tokens and issues none. */
  readonly signingKey: KeyObject | null;
  readonly verifyingKey: KeyObject;
  readonly ttlMs: number;
}
