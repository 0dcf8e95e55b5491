/** Builds the C sources in this package's folder `native`. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * Compiles `native/<name>.c`, once per machine and source.
 * @param flags for gcc, after the source
 * @returns the path of the result; null if this is not Linux, or if GCC 16 or a library is missing
 */
export function buildNative(name: string, flags: readonly string[]): string | null {
  if (process.platform !== 'linux') return null;
  const folder = import.meta.url.endsWith('.ts') ? '../../native' : '../native';
  const source = fileURLToPath(new URL(`${folder}/${name}.c`, import.meta.url));
  const digest = createHash('sha256').update(readFileSync(source)).digest('hex').slice(0, 16);
  const result = join(tmpdir(), `quorate-${name}-${process.getuid?.() ?? 0}-${digest}`);
  if (existsSync(result)) return result;
  const unfinished = `${result}.${process.pid}`;
  if (spawnSync('gcc', ['-std=gnu23', '-O2', '-o', unfinished, source, ...flags]).status !== 0) return null;
  renameSync(unfinished, result);
  return result;
}
