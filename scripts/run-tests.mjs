// Runs vitest and closes with one line that machines and people can read: `N passed, N failed, N skipped`.
//
// Without arguments, it runs the quick tests. CONTRIBUTING.md has the other tiers.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = join(dirname(fileURLToPath(import.meta.url)), '..');
const bin = join(root, 'node_modules', '.bin');
const scratch = mkdtempSync(join(tmpdir(), 'quorate-tests-'));
const report = join(scratch, 'report.json');
const selection = process.argv.length > 2 ? process.argv.slice(2) : ['--project=quick:*'];

const { status } = spawnSync(
  join(bin, 'vitest'),
  ['run', '--reporter=default', '--reporter=json', `--outputFile.json=${report}`, ...selection],
  {
    cwd: root,
    stdio: ['ignore', 1, 2],
    env: {
      ...process.env,
      PATH: `${bin}:${process.env.PATH}`,
      NODE_ENV: 'test',
      // Tests start hundreds of processes and threads from source. Each would strip the same types again.
      NODE_COMPILE_CACHE: join(scratch, 'compiled'),
    },
  },
);

let line = '0 passed, 1 failed';
try {
  const { numPassedTests, numFailedTests, numPendingTests, numTotalTestSuites, testResults } = JSON.parse(
    readFileSync(report, 'utf8'),
  );
  // A file that fails to load has no tests of its own to count.
  const brokenFiles = testResults.filter(
    (file) => file.status === 'failed' && file.assertionResults.length === 0,
  );
  const failed = numFailedTests + brokenFiles.length;
  line = `${numPassedTests} passed, ${failed || (status === 0 ? 0 : 1)} failed, ${numPendingTests} skipped`;
  if (numTotalTestSuites === 0) line = '0 passed, 1 failed';
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
console.log(line);
process.exit(status ?? 1);
