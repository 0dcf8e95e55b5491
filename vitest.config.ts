import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

// Tests run from source: the `@quorate/source` export condition maps every workspace package to its
// src/index.ts, so no build stands between an edit and its test.
const conditions = ['@quorate/source', 'node', 'import', 'module', 'default'];

// QUORATE_LONG=1 runs the long tests (simulation, fault runs, crash images at full size) instead of the quick
// ones.
const long = process.env.QUORATE_LONG === '1';
const suffix = long ? '.long.test.ts' : '.test.ts';

/** Files that take minutes. Started last, one of them would keep the other worker idle. */
const SLOW =
  /\/(nemesis|raft-sim|server-sim|tests\/clients|tests\/upgrade)\/|\/(guides|lives|random|soak)\.long/;

class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isSlow = ({ moduleId }: TestSpecification) => Number(SLOW.test(moduleId));
    return (await super.sort(files)).sort((a, b) => isSlow(b) - isSlow(a));
  }
}

export default defineConfig({
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
  test: {
    include: [
      `{packages,apps,examples}/*/{src,test}/**/*${suffix}`,
      `benchmarks/src/**/*${suffix}`,
      `tests/**/*${suffix}`,
    ],
    exclude: ['**/node_modules/**', '**/dist/**', ...(long ? [] : ['**/*.long.test.ts'])],
    setupFiles: ['tests/support/setup.ts'],
    globalSetup: ['tests/reference/global-setup.ts'],
    // The default of --transport-threads for every server that a test starts, whatever the machine.
    env: { QUORATE_TEST_THREADS: process.env.QUORATE_TEST_THREADS ?? '0' },
    pool: 'forks',
    execArgv: ['--conditions=@quorate/source', '--expose-gc'],
    // Bounds for a machine that is ten times slower than ours: no test is judged by its time.
    testTimeout: long ? 900_000 : 120_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 30_000 } },
    maxWorkers: 2,
    sequence: { sequencer: SlowFirst },
  },
});
