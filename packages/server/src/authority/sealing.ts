/** Encrypts new authorities for the members, so that the log and the backups hold no usable key. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { Decrypter, Encrypter, generateX25519Identity, identityToRecipient } from 'age-encryption';
import type { Authorities } from '../tls/pki.ts';
import { replaceFile, syncFolder } from '../tls/private-files.ts';

/** The public half of the key in `file`, which the first call makes. */
export async function recipientOf(file: string): Promise<string> {
  if (!existsSync(file)) {
    replaceFile(file, await generateX25519Identity());
    syncFolder(dirname(file));
  }
  return identityToRecipient(readFileSync(file, 'utf8'));
}

export async function seal(authorities: Authorities, recipients: readonly string[]): Promise<string> {
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  return (await encrypter.encrypt(JSON.stringify(authorities))).toBase64();
}

export async function unseal(sealed: string, file: string): Promise<Authorities> {
  const decrypter = new Decrypter();
  decrypter.addIdentity(readFileSync(file, 'utf8'));
  return JSON.parse(await decrypter.decrypt(Uint8Array.fromBase64(sealed), 'text'));
}
