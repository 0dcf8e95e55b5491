/** GitHub's workflows cannot run here, so actionlint reads them, and ShellCheck their commands. */
import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { hasConda, installFromConda } from '../clients/support/conda.ts';

const cwd = new URL('../..', import.meta.url).pathname;

test.skipIf(!hasConda())('actionlint finds nothing in the workflows', async () => {
  const actionlint = join(await installFromConda('actionlint=1.7.12'), 'actionlint');
  const shellcheck = join(await installFromConda('shellcheck=0.11.0'), 'shellcheck');
  const files = globSync('.github/workflows/*.yml', { cwd });
  expect(files).toHaveLength(3);
  const ended = spawnSync(actionlint, ['-shellcheck', shellcheck, ...files], { cwd, encoding: 'utf8' });
  expect(ended).toMatchObject({ status: 0, stdout: '', stderr: '' });
});
