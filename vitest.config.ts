import { defineConfig } from 'vitest/config';

// Tests run from source: the `@quorate/source` export condition maps every workspace package to its
// src/index.ts, so no build stands between an edit and its test.
const conditions = ['@quorate/source', 'node', 'import', 'default'];

const ROOTS = ['{packages,apps,examples}/*/{src,test}', 'benchmarks/src', 'tests'];

/** A file named `NAME.KIND.test.ts` belongs to the project of that name. CONTRIBUTING.md explains each. */
const KINDS = ['alone', 'mocked', 'slow', 'sim', 'long', 'release'] as const;

const filesIn = (folders: readonly string[], ending: string): string[] =>
  folders.map((folder) => `${folder}/**/*${ending}`);
const filesOfKind = (kind: (typeof KINDS)[number]): string[] => filesIn(ROOTS, `.${kind}.test.ts`);

/**
 * The plain test files in each group of folders share a process, which loads and optimises their modules only
 * once. Larger groups are slower again. A helper that registers hooks when it is imported cannot be used in
 * one. A file belongs to the first group that has its folder.
 */
const GROUPS = [
  { name: 'member', folders: ['packages/server/test/{auth,services}', 'packages/testing/src/server-sim'] },
  { name: 'raft', folders: ['packages/raft/{src,test}', 'packages/testing/src/raft-sim'] },
  { name: 'store', folders: ['packages/mvcc/{src,test}'] },
  { name: 'unit', folders: ['{packages,apps,examples}/*/src', 'benchmarks/src', 'packages/proto/test'] },
  { name: 'other', folders: ROOTS, isolate: true },
];

/** Node loads the modules itself. Vite's runner makes a getter of each import, which is slower. */
const NATIVE = { experimental: { viteModuleRunner: false, nodeLoader: false } };

const WITH_ETCD = { globalSetup: ['tests/reference/global-setup.ts'] };
const LONG = { testTimeout: 900_000 };

/**
 * Most users' machines have connection threads, so these tests of the services run a second time with them.
 */
const WITH_THREADS = [
  'tests/differential/{differential,http,http-streams,lock}.slow.test.ts',
  'packages/client/test/{applications,auth,concurrency}.slow.test.ts',
  'packages/server/test/pipeline.slow.test.ts',
];

const PROJECTS = [
  ...GROUPS.map(({ name, folders, isolate = false }, index) => ({
    name: `quick:${name}`,
    ...NATIVE,
    isolate,
    include: filesIn(folders, '.test.ts'),
    exclude: [
      '**/node_modules',
      ...KINDS.flatMap(filesOfKind),
      ...GROUPS.slice(0, index).flatMap((earlier) => filesIn(earlier.folders, '.test.ts')),
    ],
  })),
  { name: 'quick:alone', ...NATIVE, include: filesOfKind('alone') },
  { name: 'quick:mocked', include: filesOfKind('mocked') },
  { name: 'slow', ...NATIVE, ...WITH_ETCD, include: filesOfKind('slow') },
  { name: 'threads', ...NATIVE, ...WITH_ETCD, include: WITH_THREADS, env: { QUORATE_TEST_THREADS: '2' } },
  { name: 'sim', ...NATIVE, testTimeout: 3_600_000, include: filesOfKind('sim') },
  { name: 'long', ...NATIVE, ...WITH_ETCD, ...LONG, maxConcurrency: 2, include: filesOfKind('long') },
  // One of these imports a library that is published as TypeScript source, which only Vite loads.
  { name: 'release', ...WITH_ETCD, ...LONG, include: filesOfKind('release') },
];

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    projects: PROJECTS.map((test) => ({ extends: true, test })),
    setupFiles: ['tests/support/setup.ts'],
    // The helpers that start servers pass this on as --transport-threads.
    env: { QUORATE_TEST_THREADS: process.env.QUORATE_TEST_THREADS ?? '0' },
    pool: 'forks',
    execArgv: ['--conditions=@quorate/source', '--expose-gc'],
    // These bounds suit a machine that is ten times slower than ours, since no test is judged by its time.
    testTimeout: 120_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
    // The first line of a failure is all that a cut log may keep, so it should say what was found.
    chaiConfig: { truncateThreshold: 300 },
    // Two cores are busy with two files. More at once only starve the servers that the tests start.
    maxWorkers: 2,
  },
});
