/** A member's Ed25519 key. Public keys and signatures are texts in base64url. */
import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import type { Disk } from '@quorate/wal';
import { DataFolderError, writeAtomically } from '../data-folder/data-folder.ts';
import type { Env } from '../env.ts';

export const SECRET_BYTES = 32;
const KEY_FILE = 'peer-key';

export class SigningKey {
  readonly #secret: Buffer;
  /** Both are derived on first use, which a member without peers never makes. */
  #privateKey: KeyObject | undefined;
  #publicKey: string | undefined;

  /** @param secret `SECRET_BYTES` random bytes */
  constructor(secret: Uint8Array) {
    this.#secret = Buffer.from(secret);
  }

  get publicKey(): string {
    this.#publicKey ??= createPublicKey(this.#load()).export({ format: 'raw-public' }).toString('base64url');
    return this.#publicKey;
  }

  sign(statement: string): string {
    return sign(null, Buffer.from(statement), this.#load()).toString('base64url');
  }

  #load(): KeyObject {
    this.#privateKey ??= createPrivateKey({
      key: this.#secret,
      format: 'raw-private',
      asymmetricKeyType: 'ed25519',
    });
    return this.#privateKey;
  }
}

/** False also for a malformed key or signature. */
export function isSignedBy(publicKey: string, statement: string, signature: string): boolean {
  try {
    const bytes = Buffer.from(publicKey, 'base64url');
    const key = createPublicKey({ key: bytes, format: 'raw-public', asymmetricKeyType: 'ed25519' });
    return verify(null, Buffer.from(statement), key, Buffer.from(signature, 'base64url'));
  } catch {
    return false;
  }
}

/**
 * Reads the key, which the first start creates. It lies beside the log, which holds the member's id.
 * @throws DiskError, DataFolderError
 */
export function openSigningKey(disk: Disk, walDirectory: string, env: Pick<Env, 'randomBytes'>): SigningKey {
  const path = `${walDirectory}/${KEY_FILE}`;
  if (!disk.exists(path)) writeAtomically(disk, walDirectory, KEY_FILE, env.randomBytes(SECRET_BYTES));
  const file = disk.open(path, 'read');
  try {
    if (file.size() === SECRET_BYTES) return new SigningKey(file.read(0, SECRET_BYTES));
    throw new DataFolderError(
      'inconsistent',
      `${path} is damaged: without the file, the member makes a new key`,
    );
  } finally {
    file.close();
  }
}
