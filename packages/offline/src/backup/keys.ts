/** Key files for encrypted backups, in the format of `age-keygen`. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { BackupStorage } from '@quorate/server/internal';
import { loadAge, undecryptable, withCipher } from '@quorate/server/internal';
import { OfflineError } from '../errors.ts';

/** Writes a new secret key, and never replaces a file. @returns the public key */
export async function writeBackupKey(path: string): Promise<string> {
  const age = await loadAge();
  const identity = await age.newIdentity();
  const recipient = await age.identityToRecipient(identity);
  writeFileSync(path, `# public key: ${recipient}\n${identity}\n`, { flag: 'wx', mode: 0o600, flush: true });
  return recipient;
}

/** A key that is missing or wrong is not damage, so nothing that loses data may be advised for it. */
export async function decrypting(
  storage: BackupStorage,
  keyFiles: readonly string[],
): Promise<BackupStorage> {
  if (keyFiles.length === 0) {
    return withCipher(storage, null, () => {
      throw new OfflineError('bad-flags', 'the backup is encrypted: give its secret key with --key-file');
    });
  }
  const identities = keyFiles.flatMap(identitiesIn);
  const { decrypterFor } = await loadAge();
  let decrypt: ReturnType<typeof decrypterFor>;
  try {
    decrypt = decrypterFor(identities);
  } catch {
    // The library's message would quote the key.
    throw new OfflineError('bad-flags', `a secret key in ${keyFiles.join(' or ')} is mistyped or cut short`);
  }
  return withCipher(storage, null, (file, path) =>
    decrypt(file).catch((error: Error) => {
      if (!error.message.startsWith('no identity matched')) undecryptable(path, error);
      throw new OfflineError(
        'bad-flags',
        `no key of --key-file opens ${path}: repeat the flag for each key that was in use`,
      );
    }),
  );
}

function identitiesIn(path: string): string[] {
  const identities = readFileSync(path, 'utf8').match(/\bAGE-SECRET-KEY-[0-9A-Z-]+/g);
  if (identities !== null) return identities;
  throw new OfflineError(
    'bad-flags',
    `${path} holds no secret key, which is a line of UTF-8 text that begins with AGE-SECRET-KEY-`,
  );
}
