/**
 * Finds or fetches a Go compiler, and builds and caches Go programs for the tests.
 *
 * Some of what we are measured against, and most of our users' clients, are Go modules. Where the machine has
 * no Go at all the tests that need it are skipped with a notice; an old one (Debian's) fetches the release
 * that the modules ask for, which is a module itself.
 */
import { execFile, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';

const top = new URL('../..', import.meta.url).pathname;

/** Fetched when the machine's own Go is older than `OLDEST_MINOR`. */
const TOOLCHAIN = 'go1.27.5';
const OLDEST_MINOR = 27;

/** Huge, and little of them runs. Without inlining they compile in three quarters of the time. */
const BULKY = [
  'k8s.io/api',
  'k8s.io/apiextensions-apiserver',
  'k8s.io/apiserver',
  'k8s.io/client-go',
  'k8s.io/kubernetes',
  'github.com/aws',
];
/** Debug information would only take time. */
export const COMPILER_FLAGS = [
  '-trimpath',
  '-gcflags=all=-dwarf=false',
  ...BULKY.map((path) => `-gcflags=${path}/...=-dwarf=false -l`),
];

let found: string | null | undefined;

/** Path of a Go compiler that builds the modules of `tests/`, or null when the machine has none. */
export function findGo(): string | null {
  if (found === undefined) found = lookForGo();
  return found;
}

function lookForGo(): string | null {
  const installed = spawnSync('go', ['env', 'GOVERSION'], { encoding: 'utf8', cwd: '/' });
  if (installed.status !== 0) return null;
  const minor = Number(/^go1\.(\d+)/.exec(installed.stdout.trim())?.[1] ?? 0);
  if (minor >= OLDEST_MINOR) return 'go';
  const platform = `${process.platform}-${process.arch === 'x64' ? 'amd64' : process.arch}`;
  const module = `golang.org/toolchain@v0.0.1-${TOOLCHAIN}.${platform}`;
  const toolchain = downloadModule('go', module);
  if (toolchain === null) return null;
  makeExecutable(toolchain.folder);
  return join(toolchain.folder, 'bin', 'go');
}

/** Fetches `PATH@VERSION` into Go's module cache. Warns and returns null if that fails. */
export function downloadModule(go: string, module: string): { folder: string; checksum: string } | null {
  const answer = spawnSync(go, ['mod', 'download', '-json', module], { encoding: 'utf8', cwd: '/' });
  if (answer.status !== 0) {
    console.warn(`${module} could not be fetched: ${answer.stderr.trim()}`);
    return null;
  }
  const { Dir, Sum } = JSON.parse(answer.stdout) as { Dir: string; Sum: string };
  return { folder: Dir, checksum: Sum };
}

/** Files in a Go module have no execute permission. */
function makeExecutable(toolchain: string): void {
  const platformTools = readdirSync(join(toolchain, 'pkg', 'tool')).map((name) => join('pkg', 'tool', name));
  for (const folder of ['bin', ...platformTools]) {
    for (const name of readdirSync(join(toolchain, folder))) chmodSync(join(toolchain, folder, name), 0o755);
  }
}

/** Environment in which `go` works on a module of ours, whatever the caller's shell has set. */
export function goEnvironment(go: string): NodeJS.ProcessEnv {
  const path = go === 'go' ? process.env.PATH : `${dirname(go)}${delimiter}${process.env.PATH}`;
  return { ...process.env, PATH: path, GOTOOLCHAIN: 'local', GOFLAGS: '-buildvcs=false', GOWORK: 'off' };
}

export interface GoProgram {
  /** Folder of the module, from the top of the repository. */
  readonly module: string;
  /** Import path or `./folder` of each program, by the name it gets. */
  readonly programs: Readonly<Record<string, string>>;
  /** Build them as tests (`go test -c`). */
  readonly asTest?: boolean;
  /** Variables that the linker sets, each as `PACKAGE.NAME=VALUE`. */
  readonly variables?: readonly string[];
}

/**
 * Builds programs of a module of ours into `node_modules/.quorate/go/`, unless these sources were built
 * before.
 * @returns the folder that holds them, or null when there is no Go
 * @throws Error with the compiler's words when it refuses
 */
export async function buildGo(what: GoProgram): Promise<string | null> {
  const go = findGo();
  if (go === null) return null;
  const module = join(top, what.module);
  const hash = createHash('sha256').update(JSON.stringify(what));
  for (const file of filesBelow(module))
    hash.update(file).update('\0').update(readFileSync(file)).update('\0');
  const kept = join(top, 'node_modules', '.quorate', 'go');
  const folder = join(kept, `${what.module.replaceAll('/', '-')}-${hash.digest('hex').slice(0, 16)}`);
  if (existsSync(folder)) return folder;
  mkdirSync(kept, { recursive: true });
  // Tests may build the same program concurrently. The first to finish renames its folder into place.
  const scratch = mkdtempSync(join(kept, 'building-'));
  // The same flags for both, so that what both need is compiled once.
  const command = [...(what.asTest === true ? ['test', '-c', '-vet=off'] : ['build']), ...COMPILER_FLAGS];
  command.push(['-ldflags=-s -w', ...(what.variables ?? [])].join(' -X '));
  for (const [name, path] of Object.entries(what.programs)) {
    // Asynchronous, because a build can take minutes and the test process must keep answering its runner.
    await promisify(execFile)(go, [...command, '-o', join(scratch, name), path], {
      cwd: module,
      // Lets the compiler use more memory instead of collecting garbage.
      env: { ...goEnvironment(go), GOGC: '400' },
      maxBuffer: 64 * 1024 * 1024,
    });
  }
  try {
    renameSync(scratch, folder);
  } catch (error) {
    rmSync(scratch, { recursive: true });
    if (!existsSync(folder)) throw error;
  }
  return folder;
}

function* filesBelow(folder: string): Generator<string> {
  const items = readdirSync(folder, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
  for (const item of items) {
    const path = join(folder, item.name);
    if (item.isDirectory()) yield* filesBelow(path);
    else if (/\.go$|^go\.(mod|sum)$/.test(item.name)) yield path;
  }
}
