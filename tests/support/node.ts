import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = new URL('../..', import.meta.url).pathname;

/** The path of that version of Node, which is downloaded on first use. */
export function installNode(version: string): string {
  const prefix = join(ROOT, 'node_modules/.quorate', `node-${version}`);
  const node = join(prefix, 'node');
  if (!existsSync(node)) {
    mkdirSync(prefix, { recursive: true });
    // Only the executable is unpacked, not the thousands of header files.
    const script =
      'tar -xzf "$(npm pack --silent "$0")" package/bin/node && mv package/bin/node .. && rm *.tgz';
    execFileSync('sh', ['-c', script, `node-${process.platform}-${process.arch}@${version}`], {
      // Another test file may be fetching the same version.
      cwd: mkdtempSync(join(prefix, 'download-')),
    });
  }
  return node;
}
