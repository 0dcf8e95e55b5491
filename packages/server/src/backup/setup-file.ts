/**
 * The file `setup` of a stream: what `quorate recover` needs beside the data. It holds the keys of the
 * cluster's authorities, so only an encrypted backup has it.
 */
import { readFile } from 'node:fs/promises';
import type { FileSettings } from '../config/settings.ts';
import type { Authorities, Pki } from '../tls/pki.ts';
import { BackupFileError } from './format.ts';
import type { BackupStorage } from './storage.ts';

export interface SavedSetup {
  readonly authorities: Authorities;
  readonly settings: FileSettings;
  /**
   * The contents of the revocation lists in base64, by flag. Without them, revoked certificates would work.
   */
  readonly files: Readonly<Partial<Record<(typeof SAVED_FILES)[number], string>>>;
}

export const SAVED_FILES = ['client-crl-file', 'peer-crl-file'] as const;
const VERSION = 1;

export const setupPath = (stream: string): string => `${stream}/setup`;

/**
 * The member's own keys stay out, or a backup that has leaked would outlive a rotation of the authorities.
 */
export async function encodeSetup(pki: Pki, settings: FileSettings): Promise<string> {
  const files: Record<string, string> = {};
  for (const flag of SAVED_FILES)
    if (flag in settings) files[flag] = await readFile(String(settings[flag]), 'base64');
  const setup: SavedSetup = { authorities: pki.authorities(), settings, files };
  return JSON.stringify({ version: VERSION, ...setup });
}

/** @returns null if the stream has none @throws BackupFileError */
export async function readSetup(storage: BackupStorage, stream: string): Promise<SavedSetup | null> {
  const path = setupPath(stream);
  const file = await storage.get(path);
  if (file === null) return null;
  let found: (SavedSetup & { readonly version: unknown }) | null;
  try {
    found = JSON.parse(file.toString());
  } catch {
    // The parser's message would quote the file.
    throw new BackupFileError(path, 'it is malformed');
  }
  if (found?.version !== VERSION) throw new BackupFileError(path, 'a newer release has written it');
  return found;
}
