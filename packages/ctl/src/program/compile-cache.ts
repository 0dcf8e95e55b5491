/**
 * Keeps V8's compile cache in the user's cache folder, so that `quorate` and `quoratectl` start sooner.
 *
 * V8 executes cached code without verifying it, so no other user may be able to write there. That rules out
 * Node's default, the shared temporary folder. The folder and all its ancestors must belong to this user or
 * root, and only sticky ones (`/tmp`) may be writable by others.
 */
import { existsSync, lstatSync, mkdirSync, realpathSync } from 'node:fs';
import { enableCompileCache } from 'node:module';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';

type Variables = Readonly<Record<string, string | undefined>>;

/**
 * Turns the cache on, if its folder is private and writable. Call it before anything large is imported. Never
 * throws.
 * @param variables `NODE_COMPILE_CACHE=FOLDER` selects a folder without these checks, and
 *   `NODE_DISABLE_COMPILE_CACHE=1` disables the cache
 * @param options.makesParents false: only if `~/.cache`, or what stands for it, exists. A service's home may
 *   be its data folder, which has to stay empty for a restore.
 */
export function enablePrivateCompileCache(variables: Variables, { makesParents = false } = {}): void {
  if (variables.NODE_COMPILE_CACHE || variables.NODE_DISABLE_COMPILE_CACHE) return;
  try {
    const folder = cacheFolder(variables);
    if (!makesParents && !existsSync(dirname(dirname(folder)))) return;
    // Under `sudo`, the home may be another user's, who could not remove what root makes there.
    if (!isGuarded(nearestExisting(folder))) return;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    const resolved = realpathSync(folder);
    if (isPrivateFolder(resolved)) enableCompileCache(resolved);
  } catch {
    // The cache is optional, so a missing home folder or a full disk is not an error.
  }
}

/** Prefers systemd's cache directory, then XDG's, then the conventional one in the home folder. @internal */
export function cacheFolder(variables: Variables): string {
  const given = [variables.CACHE_DIRECTORY, variables.XDG_CACHE_HOME].find(
    (path) => path !== undefined && isAbsolute(path),
  );
  return join(given ?? join(homedir(), '.cache'), 'quorate', 'compiled');
}

/** Whether no other user can add or exchange a file in it. @internal */
export function isPrivateFolder(folder: string): boolean {
  return isGuarded(folder) && !isShared(lstatSync(realpathSync(folder)).mode);
}

/** Whether no other user can exchange the folder, or what this user puts into it. */
function isGuarded(folder: string): boolean {
  const uid = process.geteuid?.();
  if (uid === undefined) return false;
  for (let path = realpathSync(folder); ; path = dirname(path)) {
    const { uid: owner, mode } = lstatSync(path);
    if (owner !== uid && owner !== 0) return false;
    if (isShared(mode) && !isSticky(mode)) return false;
    if (path === dirname(path)) return true;
  }
}

const isShared = (mode: number): boolean => (mode & 0o022) !== 0;

const isSticky = (mode: number): boolean => (mode & 0o1000) !== 0;

const nearestExisting = (path: string): string =>
  existsSync(path) || path === dirname(path) ? path : nearestExisting(dirname(path));
