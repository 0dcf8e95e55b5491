/**
 * Runs the commands of a document exactly as they are printed.
 *
 * Each script gets its own network and process namespaces, so it can use the usual ports and leaves no
 * process behind.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { Program } from '../clients/support/program.ts';

const BIN = new URL('../../node_modules/.bin', import.meta.url).pathname;
const NAMESPACES = ['--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child'];
/** Documents wait in `until` loops, which never end if something is broken. */
const LIMIT_MS = 280_000;

export const canIsolate = spawnSync('unshare', [...NAMESPACES, 'ip', 'link', 'set', 'lo', 'up']).status === 0;
if (!canIsolate) console.warn('SKIPPED: commands in documents (needs `ip`, `unshare` and user namespaces)');

/** For documents that assume a running member. */
export const START_MEMBER = 'quorate 2> member.log & until quoratectl endpoint health; do sleep 0.2; done';

export function codeBlocks(path: string | URL): { language: string; code: string }[] {
  const blocks = readFileSync(path, 'utf8').matchAll(/^```(\w*)\n(.*?)^```/gms);
  return [...blocks].map(([, language = '', code = '']) => ({ language, code }));
}

/**
 * Runs a bash script in an empty folder, and fails the test at the first command that fails.
 * @param programs further commands, by name
 * @returns standard output and standard error, interleaved
 */
export async function runIsolated(script: string, programs: Record<string, string> = {}): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-guide-'));
  // Guides run side by side, so a hook could not tell which test it belongs to.
  using cleanUp = new DisposableStack();
  cleanUp.defer(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
  mkdirSync(join(folder, '.bin'));
  for (const [name, path] of Object.entries(programs))
    writeFileSync(join(folder, '.bin', name), `#!/bin/sh\nexec '${path}' "$@"\n`, { mode: 0o755 });
  const prologue = `exec 2>&1 </dev/null; set -eo pipefail; trap 'echo "failed: $BASH_COMMAND"' ERR; ip link set lo up`;
  // `set -e` ignores the status of a negated command.
  const checked = script.replace(/^! .*$/gm, '{ $&\n} || exit 1');
  const shell = new Program('unshare', [...NAMESPACES, 'bash', '--norc', '-c', `${prologue}\n${checked}`], {
    cwd: folder,
    env: { PATH: `${folder}/.bin:${BIN}:${process.env.PATH}` },
    timeout: LIMIT_MS,
    killSignal: 'SIGKILL',
  });
  expect(await shell.ended, shell.stdout + shell.stderr).toBe(0);
  return shell.stdout;
}
