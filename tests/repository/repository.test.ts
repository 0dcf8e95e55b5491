/**
 * Repository rules that the compiler cannot check: allowed imports, where I/O, time and randomness may be
 * used, and what the lockfile must list.
 */
import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import { wholePackageParts } from '../../scripts/whole-package.mjs';

const root = new URL('../..', import.meta.url).pathname;

function* sources(folder: string): Generator<string> {
  for (const item of readdirSync(folder, { withFileTypes: true })) {
    if (['node_modules', 'dist', 'gen', '.turbo', '.git'].includes(item.name)) continue;
    const path = join(folder, item.name);
    if (item.isDirectory()) yield* sources(path);
    else if (/\.(ts|mjs)$/.test(item.name)) yield path;
  }
}

interface Source {
  /** From the top of the repository. */
  readonly path: string;
  readonly text: string;
  /** `packages/raft`, `apps/quorate`, ... */
  readonly project: string;
  readonly isTest: boolean;
}

const all: Source[] = ['packages', 'apps', 'examples', 'benchmarks', 'tests', 'scripts']
  .flatMap((folder) => [...sources(join(root, folder))])
  .map((file) => {
    const path = relative(root, file);
    return {
      path,
      text: readFileSync(file, 'utf8'),
      project: path.split('/').slice(0, 2).join('/'),
      isTest:
        /\.(test|contract)\.ts$/.test(path) ||
        /^(tests|scripts)\//.test(path) ||
        /\/(test|bench)\//.test(path),
    };
  });

/**
 * Code without comments and without the contents of strings, so that prose may name what code may not use.
 */
function code(text: string): string {
  return text
    .replace(/\/\*[\s\S]*?\*\//g, '')
    .replace(/(^|[^:])\/\/.*$/gm, '$1')
    .replace(/'(?:[^'\\\n]|\\.)*'/g, "''");
}

function imports(text: string): string[] {
  const statement =
    /^\s*(?:import|export)\b(?:[^;'"`]*?\bfrom)?\s*['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]/gm;
  return [...text.matchAll(statement)].map((match) => (match[1] ?? match[2]) as string);
}

/** What each package may import of ours (docs/architecture.md): arrows point one way only. */
const MAY_IMPORT: Record<string, readonly string[]> = {
  'packages/raft': [],
  'packages/wal': ['@quorate/raft'],
  'packages/raft-node': ['@quorate/raft', '@quorate/runtime', '@quorate/wal', '@quorate/grpc-server'],
  'packages/runtime': [],
  'packages/mvcc': ['@quorate/runtime', '@quorate/wal'],
  'packages/bbolt': [],
  'packages/grpc-server': ['@quorate/runtime'],
  'packages/go-compat': [],
  'packages/proto': [],
  'packages/procedures': ['@quorate/proto'],
  'packages/client': ['@quorate/go-compat', '@quorate/procedures', '@quorate/proto', '@quorate/runtime'],
  'packages/adapters': [],
  'packages/console': ['@quorate/client', '@quorate/proto'],
  'packages/ctl': [
    '@quorate/go-compat',
    '@quorate/client',
    '@quorate/console',
    '@quorate/proto',
    '@quorate/offline',
  ],
  'packages/offline': [
    '@quorate/go-compat',
    '@quorate/bbolt',
    '@quorate/mvcc',
    '@quorate/proto',
    '@quorate/raft',
    '@quorate/server',
    '@quorate/wal',
  ],
  'packages/server': [
    '@quorate/go-compat',
    '@quorate/client',
    '@quorate/console',
    '@quorate/raft',
    '@quorate/wal',
    '@quorate/mvcc',
    '@quorate/bbolt',
    '@quorate/runtime',
    '@quorate/procedures',
    '@quorate/proto',
    '@quorate/grpc-server',
  ],
  'apps/quorate': [
    '@quorate/go-compat',
    '@quorate/offline',
    '@quorate/server',
    '@quorate/ctl',
    '@quorate/client',
    '@quorate/proto',
    '@quorate/testing',
  ],
};

const ours = (specifier: string) => /^@quorate\/|^quorate$/.test(specifier);
const packageOf = (specifier: string) =>
  specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/');

describe('imports', () => {
  it.each(Object.entries(MAY_IMPORT))('%s imports only what lies below it', (project, allowed) => {
    const wrong = all
      .filter((source) => source.project === project && !source.isTest)
      .flatMap(({ path, text }) =>
        imports(text)
          .filter((specifier) => ours(specifier) && !allowed.includes(packageOf(specifier)))
          .map((specifier) => `${path}: ${specifier}`),
      );
    expect(wrong).toEqual([]);
  });

  it('wal knows only the types of raft', () => {
    const wrong = all
      .filter((source) => source.project === 'packages/wal' && !source.isTest)
      .filter(({ text }) => /import\s+(?!type\b)[^;]*from\s+'@quorate\/raft'/.test(text))
      .map(({ path }) => path);
    expect(wrong).toEqual([]);
  });

  it('what is loaded late and used is a module of ours: the bundled program gets the exports of a CommonJS package in another form', () => {
    const late = /(?:=|\bthen\()\s*(?:await\s+)?import\(\s*'([^'.][^']*)'\s*\)/g;
    const wrong = all
      .filter(({ isTest, project }) => !isTest && /^(packages|apps)\//.test(project))
      .flatMap(({ path, text }) => [...text.matchAll(late)].map((match) => `${path}: ${match[1]}`))
      .filter((line) => !line.includes(': @quorate/'));
    expect(wrong).toEqual([]);
  });

  it('no relative import leaves its package', () => {
    const wrong = all
      .filter(({ project }) => /^(packages|apps|examples)\//.test(project))
      .flatMap(({ path, text, project }) =>
        imports(text)
          .filter((specifier) => specifier.startsWith('.'))
          .filter((specifier) => !join(path, '..', specifier).startsWith(`${project}/`))
          // Build configurations share one file at the top.
          .filter(() => !/(tsup|rolldown)\.config\.ts$/.test(path))
          .map((specifier) => `${path}: ${specifier}`),
      );
    expect(wrong).toEqual([]);
  });
});

const SERVER_LAYERS = {
  base: [
    ...['env.ts', 'errors.ts', 'failures', 'logging', 'telemetry', 'concurrency'],
    ...['data-folder', 'unsafe', 'config', 'tls'],
  ],
  member: [
    ...['operation', 'membership', 'transport', 'lease', 'auth', 'certificates', 'limits', 'apply'],
    ...['snapshots', 'consensus', 'cluster', 'identity', 'integrity', 'member', 'node'],
  ],
  api: ['snapshot-file', 'authority', 'services', 'diagnostics', 'http', 'threads'],
  features: ['v2', 'registry', 'backup', 'console', 'etcd-proxy'],
  wiring: ['wiring', 'server.ts', 'index.ts', 'internal.ts', 'testing.ts'],
};

/** The folders and top files in each package's `src`, lowest first. Each may import only those before it. */
const LAYERS: Record<string, readonly string[]> = {
  server: Object.values(SERVER_LAYERS).flat(),
  client: [
    ...['base', 'unsafe', 'rpc', 'grpc', 'web', 'watch', 'kv', 'lease', 'admin', 'keyspace'],
    ...['concurrency', 'data', 'inspect', 'recipes', 'tools'],
    ...['namespace.ts', 'connect.ts', 'api.ts', 'index.ts', 'core.ts', 'web.ts', 'internal.ts'],
  ],
  ctl: [
    ...[
      'unsafe',
      'program',
      'text',
      'exit.ts',
      'args',
      'io',
      'output',
      'connection',
      'context.ts',
      'command.ts',
    ],
    ...['doctor', 'commands', 'move', 'catalog', 'completion', 'v2', 'run.ts', 'main.ts', 'index.ts'],
  ],
  mvcc: [
    ...['assert.ts', 'bytes.ts', 'callbacks.ts', 'prefetch.ts', 'steps.ts', 'collections', 'failpoints.ts'],
    ...['node', 'start-worker.ts', 'format', 'revision-gaps.ts', 'snapshot-types.ts', 'types.ts'],
    ...['backend', 'options.ts', 'rows', 'lsm', 'memtable', 'key-set.ts', 'records', 'range-cache', 'read'],
    ...['transaction', 'compaction', 'writer', 'snapshot', 'flush', 'watch'],
    ...['recovery.ts', 'upgrade.ts', 'scrub.ts', 'store.ts', 'index.ts'],
  ],
  'grpc-server': [
    ...['handler.ts', 'http-exchange.ts', 'limits.ts', 'options.ts', 'stats.ts', 'shared-gauges.ts'],
    ...['input-budget.ts', 'read-pacer.ts', 'peer.ts', 'slot-list.ts', 'unpinned.ts', 'unsafe'],
    ...['hpack', 'http2', 'grpc', 'http', 'node', 'client', 'relay', 'server.ts', 'index.ts'],
  ],
};

const folderOf = (path: string) => path.split('/')[0]!;

/** The imports between the sources of a package. Imports of types and dynamic imports count too. */
function importsWithin(name: string, withTypes = true) {
  const folder = `packages/${name}/src/`;
  return all
    .filter(({ path, isTest }) => path.startsWith(folder) && !isTest)
    .flatMap(({ path, text }) =>
      imports(withTypes ? text : text.replace(/^import type [^;]*;/gm, ''))
        .filter((specifier) => specifier.startsWith('.'))
        .map((specifier) => ({
          from: relative(folder, path),
          to: relative(folder, join(path, '..', specifier)),
        })),
    );
}

describe.each(Object.entries(LAYERS))('the layers of %s', (name, order) => {
  const edges = importsWithin(name);

  it('every folder has a place', () => {
    const folders = new Set(edges.flatMap(({ from, to }) => [folderOf(from), folderOf(to)]));
    expect([...folders].sort()).toEqual(order.toSorted());
  });

  it('imports point downwards, so the folders form no circle', () => {
    const rankOf = (path: string) => order.indexOf(folderOf(path));
    expect(edges.filter(({ from, to }) => rankOf(from) < rankOf(to))).toEqual([]);
  });
});

describe('circles of imports', () => {
  // The roles of raft call each other, as do the parts of the simulators.
  const names = readdirSync(join(root, 'packages')).filter((name) => !['raft', 'testing'].includes(name));

  it.each(names)('the files of %s form none', (name) => {
    // Within a folder of the server, an operation and its state may name each other's types.
    let edges = importsWithin(name, name !== 'server');
    // What remains when files without imports or importers are taken away, again and again, lies on a circle.
    for (let before = -1; edges.length !== before;) {
      before = edges.length;
      const importers = new Set(edges.map(({ from }) => from));
      const imported = new Set(edges.map(({ to }) => to));
      edges = edges.filter(({ from, to }) => imported.has(from) && importers.has(to));
    }
    expect(edges).toEqual([]);
  });
});

describe('the parts of the server', () => {
  const edges = importsWithin('server');

  it('no feature imports another', () => {
    const isFeature = (path: string) => SERVER_LAYERS.features.includes(folderOf(path));
    const across = edges.filter(({ from, to }) => folderOf(from) !== folderOf(to));
    expect(across.filter(({ from, to }) => isFeature(from) && isFeature(to))).toEqual([]);
  });

  it('only its start and the wiring know the class Member', () => {
    const importers = edges.filter(({ to }) => to === 'member/member.ts').map(({ from }) => from);
    const others = importers.filter((path) => !SERVER_LAYERS.wiring.includes(folderOf(path)));
    expect(others).toEqual(['member/start-member.ts']);
  });
});

describe('the world is passed in', () => {
  /** Files that may use real time, randomness, files and sockets. */
  const rim = [
    /^packages\/(wal|raft-node)\/src\/node\//,
    /^packages\/mvcc\/src\/(backend\/|node\/)/,
    /^packages\/server\/src\/(\w+\/)?node\//,
    /^packages\/grpc-server\/src\//,
    /^packages\/(adapters|client|console|ctl|go-compat|procedures|proto|testing)\//,
    /^(apps|examples|benchmarks)\//,
  ];
  const forbidden: readonly [name: string, pattern: RegExp][] = [
    ['the clock', /\bDate\.now\(|\bnew Date\(\)|\bperformance\.now\(|\bprocess\.hrtime\b/],
    ['randomness', /\bMath\.random\(|\brandomUUID\(/],
    ['timers', /\b(setTimeout|setInterval|setImmediate)\(/],
  ];
  it.each(forbidden)('nothing inside reads or sets %s by itself', (_, pattern) => {
    const wrong = all
      .filter(({ path, isTest }) => !isTest && !rim.some((allowed) => allowed.test(path)))
      .filter(({ text }) => pattern.test(code(text)))
      .map(({ path }) => path);
    expect(wrong).toEqual([]);
  });

  it('the client takes its time from a clock, except on sockets, so that it follows a test cluster', () => {
    const ownTime =
      /\b(Date\.now|performance\.now|process\.hrtime|Temporal\.Now|AbortSignal\.timeout|setTimeout|setInterval)\b|\bnew Date\(\)(?!\.toLocale)|node:timers/;
    const wrong = all
      .filter(({ path, isTest }) => !isTest && path.startsWith('packages/client/src/'))
      .filter(({ path }) => !/\/src\/(base\/clock\.ts|grpc\/|web\/|unsafe\/)/.test(path))
      .filter(({ text }) => ownTime.test(code(text)))
      .map(({ path }) => path);
    expect(wrong).toEqual([]);
  });

  it('raft imports nothing at all from Node or the registry', () => {
    const wrong = all
      .filter((source) => source.project === 'packages/raft' && !source.isTest)
      .filter(({ path }) => path.startsWith('packages/raft/src/'))
      .flatMap(({ path, text }) =>
        imports(text)
          .filter((specifier) => !specifier.startsWith('.'))
          .map((specifier) => `${path}: ${specifier}`),
      );
    expect(wrong).toEqual([]);
  });
});

describe('tests', () => {
  it('each lives beside a module, in the test folder of a package, or in the folder of a topic', () => {
    const isPlaced = (path: string) =>
      /^(tests\/[^/]+|(packages|apps|examples)\/[^/]+\/test)\//.test(path) ||
      (/^(benchmarks|\w+\/[^/]+)\/src\//.test(path) && path.endsWith('.test.ts'));
    const tests = all.map(({ path }) => path).filter((path) => /^tests\/|\.(test|contract)\.ts$/.test(path));
    expect(tests.filter((path) => !isPlaced(path))).toEqual([]);
  });

  it('none is left out or focused without saying why', () => {
    const wrong = all
      .filter(({ isTest }) => isTest)
      .filter(
        ({ text }) =>
          /\b(it|test|describe)\.(only|todo|fails)\b/.test(code(text)) ||
          // A skip says why in its title: `${title} (${reason})`.
          /\b(it|test|describe)\.skip\((?!`[^`]*\(\$\{)/.test(code(text)),
      )
      .map(({ path }) => path);
    expect(wrong).toEqual([]);
  });
});

describe('the top manifest, which an install from git reads', () => {
  const manifestOf = (folder: string) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  const top = manifestOf(root);

  it.each(['dependencies', 'optionalDependencies'])('lists the %s of all packages inside it', (kind) => {
    const needed = wholePackageParts(root)
      .flatMap((folder) => Object.entries(manifestOf(folder)[kind] ?? {}))
      .filter(([name]) => !ours(name));
    expect(new Set(Object.entries(top[kind]).map(String))).toEqual(new Set(needed.map(String)));
  });

  it('has the version, commands and exports of the package quorate', () => {
    const offered = ({ version, bin, exports }) => [version, Object.keys(bin), Object.keys(exports)];
    expect(offered(top)).toEqual(offered(manifestOf(join(root, 'apps/quorate'))));
  });

  it('points at the same files as the package quorate, under every condition', () => {
    const moved = JSON.stringify(manifestOf(join(root, 'apps/quorate')).exports)
      .replaceAll('./src/', './apps/quorate/src/')
      .replaceAll('./dist/', './dist/quorate/dist/');
    expect(top.exports).toMatchObject(JSON.parse(moved));
  });

  it('has every public subpath of the SDK below quorate/client, with the same conditions', () => {
    const unstable = ['./tools', './internal', './package.json'];
    const sdk = Object.entries(manifestOf(join(root, 'packages/client')).exports)
      .filter(([path]) => !unstable.includes(path))
      .map(([path, entry]) => [`./client${path.slice(1)}`, Object.keys(entry)]);
    const offered = Object.entries(top.exports)
      .filter(([path]) => path.startsWith('./client'))
      .map(([path, entry]) => [path, Object.keys(entry)]);
    expect(offered).toEqual(sdk);
  });
});

describe('the lockfile', () => {
  // We use internals of these, which any release may change, and users do not install from our lockfile.
  it.each(['lmdb', '@grpc/grpc-js'])('has the one version of %s that every manifest names', (name) => {
    const lockfile = readFileSync(join(root, 'pnpm-lock.yaml'), 'utf8');
    const locked = lockfile.matchAll(new RegExp(`^ {2}'?${name}@([^':(]+)`, 'gm'));
    const named = globSync(join(root, '{,benchmarks/,{apps,examples,packages}/*/}package.json'))
      .map((path) => JSON.parse(readFileSync(path, 'utf8')))
      .flatMap((manifest) =>
        Object.keys(manifest)
          .filter((key) => /dependencies$/i.test(key))
          .map((key) => manifest[key][name]),
      )
      .filter((range) => range !== undefined);
    expect(new Set(named)).toEqual(new Set(Array.from(locked, (match) => match[1])));
  });

  // pnpm silently leaves out an optional package that it cannot find, and a checkout then fails on that
  // platform.
  it('lists the addons of all platforms, except those that the set-up fetches', () => {
    const lockfile = readFileSync(join(root, 'pnpm-lock.yaml'), 'utf8');
    const locked = new Set(
      Array.from(lockfile.matchAll(/^ {2}'?(@?[^@\s]+@[^':(]+)/gm), (match) => match[1]!),
    );
    const names = new Set(Array.from(locked, (id) => id.slice(0, id.lastIndexOf('@'))));
    const incomplete = globSync(join(root, 'node_modules/.pnpm/*/node_modules/{,@*/}*/package.json'))
      .map((path) => JSON.parse(readFileSync(path, 'utf8')))
      .filter(({ name, version }) => locked.has(`${name}@${version}`))
      .filter(({ optionalDependencies = {} }) =>
        Object.keys(optionalDependencies).some((name) => !names.has(name)),
      )
      .map(({ name }) => name);
    // When a newer lockfile completes bcrypt, remove `addBcryptAddon` from scripts/setup.mjs.
    expect([...new Set(incomplete)]).toEqual(['@node-rs/bcrypt']);
  });
});
