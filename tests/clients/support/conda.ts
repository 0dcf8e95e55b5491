/**
 * Installs prebuilt programs from conda-forge into `node_modules/.quorate/conda/`.
 *
 * These are the builds that users run, and compiling them would take many minutes. Without `micromamba`, the
 * tests that need them are skipped with a notice.
 */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findProgram } from '@quorate/testing';

const kept = new URL('../../../node_modules/.quorate/conda/', import.meta.url).pathname;
const micromamba = findProgram('micromamba');

export function hasConda(): boolean {
  if (micromamba === null) console.warn('SKIPPED: programs of conda-forge: there is no `micromamba`');
  return micromamba !== null;
}

/**
 * Installs one package, unless it was before.
 * @param wanted its name and exact version: `vault=2.0.1`
 * @returns the folder of its programs
 * @throws Error with micromamba's words when it refuses
 */
export async function installFromConda(wanted: string): Promise<string> {
  const folder = join(kept, wanted);
  if (!existsSync(folder)) {
    mkdirSync(kept, { recursive: true });
    const scratch = mkdtempSync(join(kept, 'installing-'));
    const args = ['create', '--yes', '--quiet', '--prefix', scratch, '--override-channels'];
    try {
      await promisify(execFile)(micromamba as string, [...args, '--channel', 'conda-forge', wanted]);
      renameSync(scratch, folder);
    } catch (error) {
      rmSync(scratch, { recursive: true, force: true });
      if (!existsSync(folder)) throw error;
    }
  }
  return join(folder, 'bin');
}
