/** Fetches etcd's test module, joins our adapters to a copy of it, and compiles its tests. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { COMPILER_FLAGS, downloadModule, goEnvironment } from '../support/go.ts';
import { graft } from './graft.ts';
import { MODULE, MODULE_CHECKSUM, type Suite } from './suites.ts';

const run = promisify(execFile);

export const WORK_FOLDER = join(import.meta.dirname, '../../node_modules/.quorate/etcd-suites');

/** @returns the folder of the module, which is read-only */
export function fetchModule(go: string): string {
  const module = downloadModule(go, MODULE);
  if (module === null) throw new Error(`${MODULE} could not be fetched`);
  if (module.checksum !== MODULE_CHECKSUM) throw new Error(`${MODULE} has the checksum ${module.checksum}`);
  return module.folder;
}

/** @returns the program with the tests of one package, which is kept until the suite's adapters change */
export async function buildPackage(go: string, suite: Suite, path: string): Promise<string> {
  const adapters = Object.entries(suite.adapters).map(([name, folder]) => ({
    name,
    folder,
    text: readFileSync(join(import.meta.dirname, 'adapters', name), 'utf8'),
  }));
  const inputs = JSON.stringify([MODULE, adapters, suite.omitted, adapters.length > 0 && String(graft)]);
  const hash = createHash('sha256').update(inputs).digest('hex').slice(0, 16);
  const program = join(WORK_FOLDER, 'programs', `${path.replaceAll('/', '-')}-${hash}`);
  if (existsSync(program)) return program;
  mkdirSync(join(WORK_FOLDER, 'programs'), { recursive: true });
  const copy = mkdtempSync(join(WORK_FOLDER, 'building-'));
  try {
    cpSync(fetchModule(go), copy, { recursive: true });
    await run('chmod', ['-R', 'u+w', copy]);
    usePublishedModules(copy);
    for (const file of suite.omitted ?? []) rmSync(join(copy, file));
    for (const { name, folder, text } of adapters) graft(join(copy, folder), name, text);
    const command = ['test', '-c', '-vet=off', '-tags=e2e', ...COMPILER_FLAGS, '-o', 'program', `./${path}`];
    await run(go, command, { cwd: copy, env: { ...goEnvironment(go), GOGC: '400' } });
    renameSync(join(copy, 'program'), program);
    return program;
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

/** The module expects etcd's other modules beside it. Their checksums are those of our reference. */
function usePublishedModules(copy: string): void {
  const manifest = join(copy, 'go.mod');
  const lines = readFileSync(manifest, 'utf8').split('\n');
  writeFileSync(manifest, lines.filter((line) => !/=> \.\.\/|etcd\/cache\//.test(line)).join('\n'));
  appendFileSync(join(copy, 'go.sum'), readFileSync(join(import.meta.dirname, '../reference/go.sum')));
}
