/**
 * Every published package as a stranger gets it: packed, unpacked into an empty project beside nothing but
 * the packages that it names, imported through each of its exports, and its types read by the compiler.
 *
 * Dependencies are linked from this workspace. Everything runs
 * on the lowest Node that its manifest allows, or on the one that QUORATE_CHECK_NODE names. Needs a build.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { checkPackage, createPackageFromTarballData } from '@arethetypeswrong/core';
import { startQuorate } from '@quorate/testing';
import { publint } from 'publint';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { copyCheckout } from '../support/checkout.ts';
import { complaints } from '../support/compile.ts';
import { canIsolate, codeBlocks, runIsolated, START_MEMBER } from '../support/guide.ts';
import { installNode } from '../support/node.ts';

const ROOT = new URL('../..', import.meta.url).pathname;
const BIN = join(ROOT, 'node_modules/.bin');
/** Packages that users import or run. */
const FOLDERS = [...readdirSync(join(ROOT, 'packages')).map((name) => `packages/${name}`), 'apps/quorate'];

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly private?: boolean;
  readonly repository?: unknown;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, unknown>>;
  readonly bin?: Readonly<Record<string, string>>;
  readonly engines: { readonly node: string };
}

const manifestOf = (folder: string): Manifest =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
const published = FOLDERS.filter((folder) => manifestOf(join(ROOT, folder)).private !== true);

const project = mkdtempSync(join(tmpdir(), 'quorate-packed-'));
afterAll(() => rmSync(project, { recursive: true, force: true }));

const installed = (name: string): string => join(project, 'node_modules', name);
const tarballs = new Map<string, string>();
const OUR_IMPORT = /(?<=^(?!\s*(?:\/?\*|\/\/)).*\b(?:from |import\(|require\()['"])@quorate\/[\w-]+/gm;
const QUIET_INSTALL = ['install', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error'];

/** The lowest Node that a package allows. */
function lowestNode(name: string): string {
  const { node } = manifestOf(installed(name)).engines;
  return process.env.QUORATE_CHECK_NODE ?? installNode(`${/\d+\.\d+/.exec(node)![0]}.0`);
}

const run = (name: string, ...words: string[]): string =>
  execFileSync(lowestNode(name), words, {
    cwd: project,
    encoding: 'utf8',
    env: { PATH: process.env.PATH },
    stdio: 'pipe',
    timeout: 120_000,
  });

beforeAll(() => {
  writeFileSync(join(project, 'package.json'), '{"type":"module","private":true}');
  const destination = join(project, 'tarballs');
  execFileSync(process.execPath, [join(ROOT, 'scripts/pack.mjs'), destination], {
    env: { ...process.env, QUORATE_REPOSITORY: 'https://name:token@example.org/team/quorate.git' },
    stdio: 'pipe',
  });
  for (const folder of published) {
    const { name, version } = manifestOf(join(ROOT, folder));
    mkdirSync(installed(name), { recursive: true });
    const tarball = join(destination, `${name.replace('@', '').replace('/', '-')}-${version}.tgz`);
    tarballs.set(name, tarball);
    execFileSync('tar', ['-xzf', tarball, '--strip-components=1', '-C', installed(name)]);
    // Each package sees only its declared dependencies and our other packages.
    const { dependencies, peerDependencies } = manifestOf(join(ROOT, folder));
    for (const needed of Object.keys({ ...dependencies, ...peerDependencies })) {
      if (needed.startsWith('@quorate/')) continue;
      const link = join(installed(name), 'node_modules', needed);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(join(ROOT, folder, 'node_modules', needed), link);
    }
  }
  mkdirSync(join(project, 'node_modules/@types'), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules/@types/node'), join(project, 'node_modules/@types/node'));
}, 300_000);

/** `@quorate/server`, `@quorate/server/testing`, ... */
const entriesOf = ({ name, exports }: Manifest): string[] =>
  Object.keys(exports)
    .filter((path) => typeof exports[path] === 'object')
    .map((path) => name + path.slice(1));

describe.each(published)('%s, packed', (folder) => {
  const source = manifestOf(join(ROOT, folder));
  const packed = (): Manifest => manifestOf(installed(source.name));

  test('names versions of what it needs, and whatever its manifest points at is there', () => {
    const { dependencies = {}, exports, bin = {} } = packed();
    for (const [name, version] of Object.entries(dependencies)) {
      expect([name, version]).toEqual([name, expect.not.stringContaining('workspace:')]);
      // Members must apply an entry alike, so the procedures have an exact version.
      const range = name === '@quorate/procedures' ? '' : '^';
      if (name.startsWith('@quorate/'))
        expect(version).toBe(`${range}${manifestOf(installed(name)).version}`);
    }
    const pointed = [...Object.values(bin)];
    const collect = (value: unknown): void => {
      if (typeof value === 'string') pointed.push(value);
      else Object.values(value as object).forEach(collect);
    };
    collect(exports);
    expect(pointed.filter((path) => !existsSync(join(installed(source.name), path)))).toEqual([]);
    const files = readdirSync(installed(source.name));
    expect(files).toEqual(expect.arrayContaining(['README.md', 'LICENSE', 'package.json', 'dist']));
    expect(files).not.toContain('src');
  });

  test('imports only those of our packages that it depends on', () => {
    const dist = join(installed(source.name), 'dist');
    const imported = readdirSync(dist, { recursive: true, encoding: 'utf8' })
      .filter((path) => /\.(c?js|d\.ts)$/.test(path))
      .flatMap((path) => readFileSync(join(dist, path), 'utf8').match(OUR_IMPORT) ?? []);
    const allowed = [source.name, ...Object.keys({ ...packed().dependencies, ...packed().peerDependencies })];
    expect([...new Set(imported)].filter((name) => !allowed.includes(name))).toEqual([]);
  });

  test('names its repository and folder, without credentials', () => {
    const url = 'git+https://example.org/team/quorate.git';
    expect(packed().repository).toEqual({ type: 'git', url, directory: folder });
  });

  // A new package gets its first section when it is released.
  test('has a changelog that names its version', () => {
    const changelog = readFileSync(join(installed(source.name), 'CHANGELOG.md'), 'utf8');
    expect(changelog).toContain(`# ${source.name}\n\n## ${source.version}\n`);
  });

  test('passes publint and attw', async () => {
    const bytes = new Uint8Array(readFileSync(tarballs.get(source.name)!));
    expect.soft((await publint({ pack: { tarball: bytes.buffer }, strict: true })).messages).toEqual([]);
    const analysis = await checkPackage(createPackageFromTarballData(bytes));
    if (analysis.types === false) throw new Error('the package has no types');
    expect(analysis.problems).toEqual([]);
  });

  test.each(entriesOf(source))('%s is required and imported as one module', (entry) => {
    const script = `const required = require('${entry}');
      import('${entry}').then((imported) => console.log(Object.keys(imported).map((name) => required[name] === imported[name]).join()))`;
    expect(run(source.name, '--input-type=commonjs', '-e', script)).toMatch(/^true(,true)*\n$/);
  });

  test.skipIf(!canIsolate)('runs the ten lines that its README begins with', async () => {
    const { language, code } = codeBlocks(join(installed(source.name), 'README.md'))[0]!;
    expect(code.trimEnd().split('\n').length).toBeLessThanOrEqual(10);
    const file = join(project, 'example.js');
    if (language === 'ts') writeFileSync(file, stripTypeScriptTypes(code));
    const needsServer = /^@quorate\/(adapters|client|ctl|offline)$/.test(source.name);
    const save = source.name === '@quorate/offline' ? 'quoratectl snapshot save backup.db' : '';
    const example = language === 'ts' ? `'${lowestNode(source.name)}' '${file}'` : code;
    await runIsolated(`${needsServer ? START_MEMBER : ''}\n${save}\n${example}`, {
      etcdctl: join(installed('@quorate/ctl'), 'bin/quoratectl.mjs'),
    });
  });

  test.each(Object.entries(source.bin ?? {}))('%s runs', (_, path) => {
    expect(run(source.name, join(installed(source.name), path), '--version')).toMatch(
      /version: \d+\.\d+\.\d+/i,
    );
  });
});

describe.each(['18.0.0', '24.24.0', '26.12.0'])('on Node %s', (version) => {
  test.each([
    ['quorate', 'quorate'],
    ['quoratectl', '@quorate/ctl'],
  ])('%s says which Node it needs', (command, name) => {
    const { bin, engines } = manifestOf(installed(name));
    const env = { PATH: dirname(installNode(version)) };
    const ended = spawnSync(join(installed(name), bin![command]!), ['--help'], { env, encoding: 'utf8' });
    expect(ended).toMatchObject({ status: 1, stdout: '' });
    const needed = engines.node.replace('>=', '');
    expect(ended.stderr).toContain(`${command} needs Node ${needed} or later, but this is v${version} (/`);
  });
});

test('quoratectl keeps compiled code in its own folder, and none where other users could replace it', () => {
  const [shared, own] = ['shared', 'own'].map((name) => mkdtempSync(join(project, name)));
  const env = { ...process.env, NODE_COMPILE_CACHE: '', TMPDIR: shared, XDG_CACHE_HOME: own };
  const program = join(installed('@quorate/ctl'), 'bin/quoratectl.mjs');
  execFileSync(process.execPath, [program, 'version'], { env });
  expect([readdirSync(shared!), readdirSync(own!)]).toEqual([[], ['quorate']]);
  // A service's home may be the empty data folder of a restore.
  execFileSync(process.execPath, [program, 'version'], { env: { ...env, XDG_CACHE_HOME: '', HOME: shared } });
  expect(readdirSync(shared!)).toEqual([]);
});

test('`npm start` works in a fresh clone on Node 18, as the README says', () => {
  const clone = mkdtempSync(join(tmpdir(), 'quorate-clone-'));
  onTestFinished(() => rmSync(clone, { recursive: true, force: true }), 300_000);
  copyCheckout(clone);
  // Today's npm does not run on that Node.
  const npm = mkdtempSync(join(project, 'npm-'));
  mkdirSync(join(npm, 'lib'));
  execFileSync('npm', [...QUIET_INSTALL, '--prefix', npm, 'npm@9']);
  const PATH = `${dirname(installNode('18.0.0'))}:${npm}/node_modules/.bin:${process.env.PATH}`;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('npm_')));
  const ended = spawnSync('npm', ['start', '--', '--version'], {
    cwd: clone,
    env: { ...env, PATH, npm_config_prefix: npm },
    encoding: 'utf8',
  });
  expect(ended.stdout, ended.stderr).toMatch(/version: \d+\.\d+\.\d+/i);
}, 600_000);

test('the client watches, locks and renews leases on its lowest Node', async () => {
  const server = await startQuorate();
  onTestFinished(() => server.stop());
  const script = `import { connect, lock, openLeaseSession } from '@quorate/client';
    const client = connect('${server.endpoint}');
    const session = await openLeaseSession(client);
    const held = await lock(session, 'lock', { signal: new AbortController().signal });
    const watch = client.watch('key', { startRevision: 1 });
    await client.kv.put('key', 'value');
    for await (const event of watch.events()) { console.log(event.kv.text); break; }
    for (const resource of [held, session, client]) await resource[Symbol.asyncDispose]();`;
  expect(run('@quorate/client', '--input-type=module', '-e', script)).toBe('value\n');
});

test('the client works in an ES module that esbuild has bundled, without a banner', async () => {
  const server = await startQuorate();
  onTestFinished(() => server.stop());
  const entry = join(project, 'bundled.js');
  writeFileSync(
    entry,
    `import { connect } from '@quorate/client';
    const client = connect('${server.endpoint}');
    await client.kv.put('key', 'value');
    console.log((await client.kv.get('key')).text, 'require' in globalThis);
    client.close();`,
  );
  const outDir = join(project, 'bundle');
  const { build } = await import('tsup');
  const outExtension = () => ({ js: '.mjs' });
  await build({
    config: false,
    silent: true,
    entry: [entry],
    outDir,
    outExtension,
    format: 'esm',
    target: 'esnext',
    noExternal: [/./],
  });
  expect(run('@quorate/client', join(outDir, 'bundled.mjs'))).toBe('value false\n');
});

test.each([
  ['check.ts', 'node16', 'node16'],
  ['check.ts', 'esnext', 'bundler'],
  ['check.cts', 'node16', 'node16'],
])(
  '%s compiles with module %s and resolution %s, without third-party types',
  (file, module, moduleResolution) => {
    const entries = published.flatMap((folder) => entriesOf(manifestOf(join(ROOT, folder))));
    writeFileSync(
      join(project, file),
      entries.map((entry, i) => `import * as all${i} from '${entry}';\nexport { all${i} };\n`).join(''),
    );
    const options = { module, moduleResolution, exactOptionalPropertyTypes: true };
    // OpenFeature's own declarations do not fit those of Node 26. Indented lines continue a diagnostic.
    const isOurs = (line: string) => /^\S/.test(line) && !line.includes('/@openfeature/server-sdk/');
    expect.soft(complaints(project, [file], options).filter(isOurs)).toEqual([]);
    const reachable = execFileSync(join(BIN, 'tsc'), ['--listFilesOnly'], { cwd: project, encoding: 'utf8' })
      .split('\n')
      .filter((path) => /\/node_modules\/@?quorate\//.test(path));
    expect(reachable.length).toBeGreaterThan(entries.length);
    // The raft node's metrics and the adapters have the types of libraries that are the user's own.
    const thirdParty =
      /(?:from |import\(|^import )['"](?!\.|node:|@quorate\/|prom-client|keyv|fastify|@openfeature\/|@opentelemetry\/api)[\w@/.-]+['"][;)]/m;
    expect(reachable.filter((path) => thirdParty.test(readFileSync(path, 'utf8')))).toEqual([]);
  },
);
