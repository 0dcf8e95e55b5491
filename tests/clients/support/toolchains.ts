/**
 * Client programs of other languages, built once and kept under `node_modules/.quorate/clients/`.
 *
 * Each folder of `tests/clients/` names its packages with exact versions. A language whose tools are missing
 * gives null and a notice: its tests are skipped.
 */
import { execFile, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { installFromConda } from './conda.ts';

const run = promisify(execFile);
const sources = new URL('..', import.meta.url).pathname;
const kept = new URL('../../../node_modules/.quorate/clients/', import.meta.url).pathname;

export interface Command {
  readonly program: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

export interface Language {
  /** Name of its folder. */
  readonly name: string;
  /** Commands that tell their version, and the oldest that will do. */
  readonly tools: readonly { readonly command: readonly string[]; readonly atLeast: string }[];
  /** @returns how the program is started, its own arguments to be added */
  prepare(): Promise<Command>;
}

/** Whether the machine has what the language needs; says what is missing. */
export function hasTools({ name, tools }: Language): boolean {
  const missing = tools.filter(({ command: [tool = '', ...args], atLeast }) => {
    const version = /\d+\.\d+/.exec(spawnSync(tool, args, { encoding: 'utf8' }).stdout ?? '')?.[0];
    return version === undefined || version.localeCompare(atLeast, 'en', { numeric: true }) < 0;
  });
  for (const { command, atLeast } of missing)
    console.warn(`SKIPPED: clients in ${name}: \`${command.join(' ')}\` names no version from ${atLeast} on`);
  return missing.length === 0;
}

/**
 * Fills a folder by `build`, which gets a copy of the sources to work in, unless these sources were built
 * before.
 */
async function builtOnce(name: string, build: (folder: string) => Promise<void>): Promise<string> {
  const hash = createHash('sha256');
  for (const file of readdirSync(join(sources, name)).sort())
    hash.update(file).update(readFileSync(join(sources, name, file)));
  const folder = join(kept, `${name.replaceAll('/', '-')}-${hash.digest('hex').slice(0, 16)}`);
  if (existsSync(folder)) return folder;
  mkdirSync(kept, { recursive: true });
  const scratch = mkdtempSync(join(kept, 'building-'));
  cpSync(join(sources, name), scratch, { recursive: true });
  try {
    await build(scratch);
    renameSync(scratch, folder);
  } catch (error) {
    rmSync(scratch, { recursive: true, force: true });
    if (!existsSync(folder)) throw error;
  }
  return folder;
}

/** A program in Python: `main.py` and `requirements.txt`, which names every package it needs. */
export function pythonIn(name: string): Language {
  return {
    name,
    tools: [
      { command: ['python3', '--version'], atLeast: '3.15' },
      { command: ['python3', '-m', 'pip', '--version'], atLeast: '21.0' },
    ],
    async prepare() {
      const folder = await builtOnce(name, async (cwd) => {
        const options = ['--quiet', '--no-deps', '--only-binary=:all:', '--target=packages'];
        await run('python3', ['-m', 'pip', 'install', ...options, '-r', 'requirements.txt'], { cwd });
      });
      return {
        program: 'python3',
        args: [join(folder, 'main.py')],
        env: { PYTHONPATH: join(folder, 'packages') },
      };
    },
  };
}

export const python = pythonIn('python');

/** A program in JavaScript: `main.mjs` and a lock file. */
export function nodeIn(name: string): Language {
  return {
    name,
    tools: [{ command: ['npm', '--version'], atLeast: '7.0' }],
    async prepare() {
      const folder = await builtOnce(name, async (cwd) => {
        await run('npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd });
      });
      return { program: process.execPath, args: [join(folder, 'main.mjs')] };
    },
  };
}

export const node = nodeIn('node');

export const java: Language = {
  name: 'java',
  tools: [
    { command: ['javac', '--version'], atLeast: '25.0' },
    { command: ['mvn', '--version'], atLeast: '3.10' },
  ],
  async prepare() {
    const folder = await builtOnce('java', async (cwd) => {
      await run('mvn', ['-B', '-q', 'dependency:copy-dependencies', '-DoutputDirectory=packages'], { cwd });
      await run('javac', ['-d', 'classes', '-cp', 'packages/*', 'Main.java'], { cwd });
    });
    const classPath = `${join(folder, 'classes')}:${join(folder, 'packages')}/*`;
    // The optimising compiler would cost a run this short more than it gains.
    return { program: 'java', args: ['-Xmx256m', '-XX:TieredStopAtLevel=1', '-cp', classPath, 'Main'] };
  },
};

export const rust: Language = {
  name: 'rust',
  tools: [
    { command: ['cargo', '--version'], atLeast: '1.100' },
    // The client generates its messages when it is compiled.
    { command: ['protoc', '--version'], atLeast: '3.12' },
  ],
  async prepare() {
    // Cargo itself knows what has to be built again.
    const target = join(kept, 'rust');
    const manifest = join(sources, 'rust', 'Cargo.toml');
    await run('cargo', ['build', '--quiet', '--locked', '--manifest-path', manifest, '--target-dir', target]);
    return { program: join(target, 'debug', 'quorate-client-rust'), args: [] };
  },
};

export const dotnet: Language = {
  name: 'dotnet',
  tools: [{ command: ['micromamba', '--version'], atLeast: '1.0' }],
  async prepare() {
    const root = join(await installFromConda('dotnet-sdk=10.0.401'), '../lib/dotnet');
    const program = join(root, 'dotnet');
    const env = { DOTNET_ROOT: root, DOTNET_CLI_TELEMETRY_OPTOUT: '1', DOTNET_NOLOGO: '1' };
    const folder = await builtOnce('dotnet', async (cwd) => {
      // Build servers would outlive the build.
      await run(program, ['build', '--disable-build-servers', '--output', 'built'], {
        cwd,
        env: { ...process.env, ...env, DOTNET_CLI_HOME: cwd },
      });
    });
    return { program, args: [join(folder, 'built', 'client.dll')], env };
  },
};
