import { join } from 'node:path';

/** Where `quorate init` and `quorate join` keep this machine's member. Null if the variables do not say. */
export function setupDirectoryOf({ QUORATE_DIR, HOME }: NodeJS.ProcessEnv): string | null {
  return QUORATE_DIR || (HOME ? join(HOME, '.quorate') : null);
}
