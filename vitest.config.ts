import { globSync, readFileSync } from 'node:fs';
import { dirname, join, matchesGlob } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

// Tests run from source: the `@quorate/source` export condition maps every workspace package to its
// src/index.ts, so no build stands between an edit and its test.
const conditions = ['@quorate/source', 'node', 'import', 'default'];

// QUORATE_LONG=1 runs the long tests (simulation, fault runs, crash images at full size) instead of the quick
// ones. QUORATE_LONG=release runs those that are needed only before a release.
const forRelease = process.env.QUORATE_LONG === 'release';
const long = process.env.QUORATE_LONG === '1' || forRelease;

/** The soaks, and other people's clients and programs. Go's client and Kubernetes' storage are always run. */
const RELEASE = [
  /^benchmarks\/.*\.long\./,
  /^tests\/clients\/(?!go\/|kubernetes\/kubernetes).*\.long\./,
  /^tests\/(interop\/proxies|recipes\/programs|node-versions)\.long\./,
];

/** Random tests that only compute. The quick run does a fifth of their work, and the long run all of it. */
const SAMPLED = [
  'packages/mvcc/test/snapshot/model.test.ts',
  'packages/mvcc/test/store.model.test.ts',
  'packages/mvcc/test/watch/hub.property.test.ts',
  'packages/wal/test/crash-sim.test.ts',
  'packages/wal/test/fuzz.test.ts',
];
const sampleScale = Number(process.env.QUORATE_TEST_SCALE ?? 1) / 5;

/**
 * These start whole members, processes or sockets, or take five seconds or more each. Like those that need
 * Go, `npm test` runs them only if asked to.
 */
const SLOW = [
  '{apps,examples}/*/test/*',
  'packages/{client,grpc-server,server}/test/*',
  'packages/raft-node/test/{crash-images,real}.test.ts',
  'packages/mvcc/src/{backend/lmdb/free-list,read/heads}.test.ts',
  'packages/mvcc/test/{failed-allocations,lists,snapshot/builder,snapshot/chunks,snapshot/install}.test.ts',
  'packages/server/src/{backup/node/s3-storage,services/maintenance/snapshot-download}.test.ts',
  'packages/server/test/{cluster,http,offline,tls,transport}/*',
  'packages/server/test/auth/{peer-port,races}.test.ts',
  'packages/server/test/services/large-outcomes.test.ts',
  'packages/testing/src/server-sim/{pinned,server-sim}.test.ts',
  'packages/wal/test/every-call-fails.test.ts',
  'tests/{interop,recipes,upgrade,v2}/*',
];

const top = import.meta.dirname;
const files = globSync(
  ['{packages,apps,examples}/*/{src,test}', 'benchmarks/src', 'tests'].map((root) => `${root}/**/*.test.ts`),
  { cwd: top, exclude: ['**/node_modules'] },
)
  .filter((file) => file.endsWith('.long.test.ts') === long || SAMPLED.includes(file))
  .filter((file) => RELEASE.some((pattern) => pattern.test(file)) === forRelease);

const isSimulated = (file: string) => /^packages\/(raft|testing\/src\/\w+-sim)\//.test(file);

const read = (file: string) => readFileSync(join(top, file), 'utf8');
const contains = (file: string, pattern: RegExp) => pattern.test(read(file));

/** Whether a test, or any helper of it, uses etcd or another Go program. Building those takes minutes. */
function needsGo(test: string): boolean {
  const sources = new Set([test]);
  for (const source of sources) {
    const text = read(source);
    if (/\b(findEtcd|findGo|buildGo)\(/.test(text)) return true;
    for (const [, path] of text.matchAll(/^(?:import .*|\}) from '(\..*\.ts)';$/gm)) {
      const imported = join(dirname(source), path!);
      if (!imported.includes('/src/')) sources.add(imported);
    }
  }
  return false;
}

/** Mocks of modules, and a dependency that gives Vitest its TypeScript source. */
const NEEDS_VITE = /vi\.(mock|doMock|resetModules)\(|@arethetypeswrong/;
const CHANGES_PROCESS =
  /vi\.(stub|useFakeTimers)|process\.(on|once|chdir|umask)\(|process\.env\.\w+ = |failpoint/i;
const MEASURES_PROCESS = /(memory|cpu|resource)Usage|getActiveResources|probeDescriptors|\/proc\/self|\bgc\b/;

/**
 * The files of a group share a process, which loads and optimises their modules only once. Larger groups
 * are slower again. A helper that registers hooks when it is imported cannot be used in one.
 */
const SHARED = [
  { name: 'member', paths: /server\/test\/(auth|services)\/|\/server-sim\// },
  { name: 'raft', paths: /^packages\/raft\/|\/raft-sim\// },
  { name: 'store', paths: /^packages\/mvcc\// },
  { name: 'unit', paths: /\/src\/|^packages\/proto\// },
];

function projectOf(file: string): string {
  if (SAMPLED.includes(file)) return long ? 'simulated' : 'sampled';
  if (long && isSimulated(file)) return 'simulated';
  if (!long && needsGo(file)) return 'slow';
  if (contains(file, NEEDS_VITE)) return 'vite';
  if (!long && SLOW.some((pattern) => matchesGlob(file, pattern))) return 'slow';
  if (long) return 'real';
  if (contains(file, CHANGES_PROCESS) || contains(file, MEASURES_PROCESS)) return 'alone';
  return SHARED.find(({ paths }) => paths.test(file))?.name ?? 'alone';
}

/** Node loads the modules itself. Vite's runner makes a getter of each import, which is slower. */
const NATIVE = { experimental: { viteModuleRunner: false, nodeLoader: false } };

const BUILD_ETCD = ['tests/reference/global-setup.ts'];

const PROJECTS = [
  ...SHARED.map(({ name }) => ({ name, ...NATIVE, isolate: false })),
  { name: 'sampled', ...NATIVE, env: { QUORATE_TEST_SCALE: `${sampleScale}` }, testTimeout: 1_200_000 },
  { name: 'alone', ...NATIVE },
  { name: 'slow', ...NATIVE, globalSetup: BUILD_ETCD },
  { name: 'vite' },
  { name: 'real', ...NATIVE },
  {
    name: 'simulated',
    ...NATIVE,
    setupFiles: ['tests/support/low-priority.ts'],
    // They get only the time that is left over, so one may last as long as all other tests together.
    testTimeout: 4 * 3_600_000,
  },
];
const filesByProject = Object.groupBy(files, projectOf);

/** Started last, one of these would keep the other worker idle for minutes. */
const EARLY = /server-sim\.long|\/nemesis\/.*\.long|\/kubernetes\.long/;

class Scheduled extends BaseSequencer {
  override async sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification) => (EARLY.test(moduleId) ? 0 : 1);
    return (await super.sort(specifications)).sort((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    projects: PROJECTS.map((test) => ({
      extends: true,
      test: { ...test, include: filesByProject[test.name] ?? [] },
    })),
    setupFiles: ['tests/support/setup.ts'],
    globalSetup: long ? BUILD_ETCD : [],
    // The default of --transport-threads for every server that a test starts, whatever the machine.
    env: { QUORATE_TEST_THREADS: process.env.QUORATE_TEST_THREADS ?? '0' },
    pool: 'forks',
    execArgv: ['--conditions=@quorate/source', '--expose-gc'],
    // Bounds for a machine that is ten times slower than ours: no test is judged by its time.
    testTimeout: long ? 900_000 : 120_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
    // The first line of a failure is all that a cut log may keep, so it should say what was found.
    chaiConfig: { truncateThreshold: 300 },
    // Two cores are busy with two files. More at once only starve the servers that the tests start.
    maxWorkers: 2,
    sequence: { sequencer: Scheduled },
  },
});
