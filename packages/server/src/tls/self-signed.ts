/** The certificate of `--auto-tls` and `--peer-auto-tls`: generated once and kept in the data folder. */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { parseKeyPair } from '@quorate/go-compat/tls';
import type { KeyPairFiles, SelfSignedOptions } from '../config/tls.ts';
import type { Env } from '../env.ts';
import { isMemoryRefusal } from '../errors.ts';
import { DAY_MS, EXPIRY_WARNING_MS, expiryMs, keyToPem } from './certificates.ts';

/**
 * Writes a new pair, unless the files hold a usable one that is not about to expire. The folder must exist.
 */
export async function ensureSelfSigned(
  files: KeyPairFiles,
  options: SelfSignedOptions,
  env: Env,
): Promise<void> {
  if (await isUsable(files, env.wallMs())) return;
  const validityMs = options.validityYears * 365 * DAY_MS;
  const { issue } = await import('./x509.ts');
  const { certificate, key } = await issue({ usage: 'peer', hosts: options.hosts, validityMs }, null, env);
  // The mode applies only to a new file. A pair that a crash tears is replaced at the next start.
  await rm(files.keyFile, { force: true });
  await writeFile(files.keyFile, keyToPem(key), { mode: 0o600, flush: true });
  await writeFile(files.certFile, certificate.toString(), { flush: true });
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
