/** A user's project with the adapters, their libraries, and the SDK as an install from git has it. */
import { mkdirSync, mkdtempDisposableSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { complaints } from './compile.ts';

const ROOT = join(import.meta.dirname, '../..');
const ADAPTERS = join(ROOT, 'packages/adapters');

export function adaptersProject() {
  const folder = mkdtempDisposableSync(join(tmpdir(), 'quorate-adapters-page-'));
  onTestFinished(() => folder.remove());
  for (const [path, target] of Object.entries({
    node_modules: join(ADAPTERS, 'node_modules'),
    'project/node_modules/quorate': ROOT,
    'project/node_modules/@quorate/adapters': ADAPTERS,
  })) {
    mkdirSync(dirname(join(folder.path, path)), { recursive: true });
    symlinkSync(target, join(folder.path, path));
  }
  const path = join(folder.path, 'project');
  const options = { skipLibCheck: true, typeRoots: [join(ROOT, 'node_modules/@types')] };
  return { path, complaints: (files: string[]) => complaints(path, files, options) };
}
