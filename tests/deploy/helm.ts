/** Runs Helm on our chart. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { installFromConda } from '../clients/support/conda.ts';

export const CHART = new URL('../../deploy/helm/quorate', import.meta.url).pathname;

/** @param home where Helm may keep its files */
export async function runHelm(home: string, words: readonly string[]): Promise<string> {
  const program = join(await installFromConda('kubernetes-helm=4.2.0'), 'helm');
  return (await promisify(execFile)(program, words, { env: { HOME: home } })).stdout;
}
