/**
 * Keeps V8's compile cache in the user's cache folder to speed up later starts.
 *
 * V8 executes cached code without verifying it, so no other user may be able to write there. The folder and
 * all its ancestors must belong to this user or root, and only sticky ones (`/tmp`) may be writable by
 * others. If that cannot be confirmed, or the folder is not writable, the cache stays off.
 *
 * `NODE_COMPILE_CACHE=FOLDER` selects another folder without these checks; `NODE_DISABLE_COMPILE_CACHE=1`
 * disables the cache.
 */

import { subscribe } from 'node:diagnostics_channel';
import { lstatSync, mkdirSync, realpathSync } from 'node:fs';
import { enableCompileCache, flushCompileCache, getCompileCacheDir } from 'node:module';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';

/** The diagnostics channel on which the program announces its `StartCoverage`, once it has started. */
export const STARTED_CHANNEL = 'quorate:started';

/**
 * How much code a start has run. A cache from a member's first start lacks all of recovery, so a start that
 * has run more replaces it.
 */
export const StartCoverage = { EMPTY_STORE: 0, RECOVERED: 1, RECOVERED_AND_APPLIED: 2 } as const;

/** Call it before anything large is imported. Never throws. */
export function keepCompiledCode(environment: NodeJS.ProcessEnv): void {
  try {
    if (!environment.NODE_COMPILE_CACHE) {
      const folder = cacheFolder(environment);
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      if (!isPrivateFolder(folder)) return;
      enableCompileCache(folder);
    }
    const inUse = getCompileCacheDir();
    if (inUse === undefined) return;
    // Node flushes on a normal exit, but a server usually ends by a signal.
    subscribe(STARTED_CHANNEL, () => flushCompileCache());
  } catch {
    // The cache is optional, so a missing home folder or a full disk is not an error.
  }
}

/** Prefers systemd's cache directory, then XDG's, then the conventional one in the home folder. */
export function cacheFolder(environment: NodeJS.ProcessEnv): string {
  const given = [environment.CACHE_DIRECTORY, environment.XDG_CACHE_HOME].find(
    (path) => path !== undefined && isAbsolute(path),
  );
  return join(given ?? join(homedir(), '.cache'), 'quorate', 'compiled');
}

export function isPrivateFolder(folder: string): boolean {
  const uid = process.geteuid?.();
  if (uid === undefined) return false;
  const own = realpathSync(folder);
  for (let path = own; ; path = dirname(path)) {
    const { uid: owner, mode } = lstatSync(path);
    if (owner !== uid && owner !== 0) return false;
    const isSticky = path !== own && (mode & 0o1000) !== 0;
    if ((mode & 0o022) !== 0 && !isSticky) return false;
    if (path === dirname(path)) return true;
  }
}
