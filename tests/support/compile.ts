/** Type-checks files as a consumer of the packages would. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

const TSC = new URL('../../node_modules/.bin/tsc', import.meta.url).pathname;

/** The compiler's diagnostics for these files, line by line. `options` extend a strict configuration. */
export function complaints(
  folder: string,
  files: readonly string[],
  options: Readonly<Record<string, unknown>>,
): string[] {
  const compilerOptions = {
    module: 'nodenext',
    target: 'es2026',
    lib: ['es2026', 'esnext.disposable'],
    strict: true,
    noEmit: true,
    types: ['node'],
    ...options,
  };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files }));
  try {
    execFileSync(TSC, ['-p', 'tsconfig.json'], { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
    return [];
  } catch (error) {
    const { stdout } = error as { readonly stdout?: string };
    if (!stdout) throw error;
    return stdout.split('\n');
  }
}
