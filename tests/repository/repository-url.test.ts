import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';

const SCRIPT = fileURLToPath(new URL('../../scripts/repository.mjs', import.meta.url));

test.each([
  ['https://name:token@example.org/team/quorate.git', 0, 'git+https://example.org/team/quorate.git\n'],
  ['git@example.org:team/quorate.git', 0, 'git+ssh://git@example.org/team/quorate.git\n'],
  ['../quorate', 1, ''],
])('the repository of a release from a clone of %s', (origin, status, stdout) => {
  const cwd = mkdtempSync(join(tmpdir(), 'quorate-origin-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const options = { cwd, env: { PATH: process.env.PATH }, encoding: 'utf8' } as const;
  execFileSync('git', ['init', '--quiet'], options);
  execFileSync('git', ['remote', 'add', 'origin', origin], options);
  expect(spawnSync(process.execPath, [SCRIPT], options)).toMatchObject({ status, stdout });
});
