/**
 * On a machine where `quorate init` or `quorate join` ran, commands reach its member as root without flags.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setupDirectoryOf } from '../program/setup-directory.ts';

/** Adds to the global flags. Those that name other endpoints turn all of this off. */
export function addLocalMember(given: Map<string, string>, env: NodeJS.ProcessEnv): void {
  const folder = setupDirectoryOf(env);
  if (folder === null || given.has('endpoints') || given.has('discovery-srv')) return;
  if (!existsSync(join(folder, 'endpoint'))) return;
  given.set('endpoints', readFileSync(join(folder, 'endpoint'), 'utf8').trim());
  if (!given.has('cacert')) given.set('cacert', join(folder, 'pki', 'client-ca.crt'));
  if (given.has('cert') || given.has('key')) return;
  given.set('cert', join(folder, 'pki', 'root.crt')).set('key', join(folder, 'pki', 'root.key'));
}
