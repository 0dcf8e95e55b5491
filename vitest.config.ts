import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

// Tests run from source: the `@quorate/source` export condition maps every workspace package to its
// src/index.ts, so no build stands between an edit and its test.
const conditions = ['@quorate/source', 'node', 'import', 'module', 'default'];

// QUORATE_LONG=1 runs the long tests (simulation, fault runs, crash images at full size) instead of the quick
// ones.
const long = process.env.QUORATE_LONG === '1';

const top = import.meta.dirname;
const files = globSync(
  ['{packages,apps,examples}/*/{src,test}', 'benchmarks/src', 'tests'].map((root) => `${root}/**/*.test.ts`),
  { cwd: top, exclude: ['**/node_modules'] },
).filter((file) => file.endsWith('.long.test.ts') === long);

const isSimulated = (file: string) => /^packages\/(raft|testing\/src\/\w+-sim)\//.test(file);

const NEEDS_OWN_PROCESS = /vi\.(mock|stub|useFakeTimers)|memoryUsage|probeDescriptors|\bgc\b/;
/**
 * Most unit tests take less time than loading their modules, so they share a process unless they mock it or
 * measure it. Larger tests run slower in a process that has run others.
 */
function canShare(file: string): boolean {
  if (!file.includes('/src/') || file.includes('-sim/')) return false;
  return !NEEDS_OWN_PROCESS.test(readFileSync(join(top, file), 'utf8'));
}

const PROJECTS = long
  ? [
      { name: 'real', include: files.filter((file) => !isSimulated(file)), testTimeout: 900_000 },
      {
        name: 'simulated',
        include: files.filter(isSimulated),
        setupFiles: ['tests/support/low-priority.ts'],
        // They get only the time that is left over, so one may last as long as all other tests together.
        testTimeout: 4 * 3_600_000,
      },
    ]
  : [
      { name: 'shared', include: files.filter(canShare), isolate: false },
      { name: 'alone', include: files.filter((file) => !canShare(file)) },
    ];

/** Started last, one of these would keep the other worker idle for minutes. */
const EARLY = /server-sim\.long|\/nemesis\/.*\.long|\/kubernetes\.long/;
/** These come last, in this order, so that `tests/clients/build.ts` has the time to compile for them. */
const LATE = [/tests\/clients\/\w+\.long/, /clients\/programs\//];

class Scheduled extends BaseSequencer {
  override async sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification) =>
      EARLY.test(moduleId) ? -2 : LATE.findIndex((late) => late.test(moduleId));
    return (await super.sort(specifications)).sort((a, b) => rank(a) - rank(b));
  }
}

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    projects: PROJECTS.map((test) => ({ extends: true, test })),
    setupFiles: ['tests/support/setup.ts'],
    globalSetup: ['tests/reference/global-setup.ts'],
    // The default of --transport-threads for every server that a test starts, whatever the machine.
    env: { QUORATE_TEST_THREADS: process.env.QUORATE_TEST_THREADS ?? '0' },
    pool: 'forks',
    execArgv: ['--conditions=@quorate/source', '--expose-gc'],
    // Bounds for a machine that is ten times slower than ours: no test is judged by its time.
    testTimeout: 120_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
    // The first line of a failure is all that a cut log may keep, so it should say what was found.
    chaiConfig: { truncateThreshold: 300 },
    maxWorkers: 2,
    sequence: { sequencer: Scheduled },
  },
});
