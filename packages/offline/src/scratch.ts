/**
 * A temporary folder that is also removed if a signal ends the process.
 *
 * A signal handler would not do: the tools work for minutes in one turn, and Ctrl-C would have to wait for
 * that. So a shell waits for the end of a pipe, which closes however this process ends.
 */
import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';

/** A service manager signals all of a unit's processes. */
const SWEEP = 'trap "" HUP INT TERM; read -r line; rm -rf -- "$1"';

/** Gives `work` a new, private folder whose path begins with `prefix`. */
export async function withScratchFolder<T>(prefix: string, work: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(prefix);
  const sweeper = spawn('/bin/sh', ['-c', SWEEP, 'sh', folder], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  // Without a shell, only an interruption leaves the folder behind.
  sweeper.on('error', () => {});
  try {
    return await work(folder);
  } finally {
    await rm(folder, { recursive: true, force: true }).finally(() => {
      if (sweeper.pid !== undefined) sweeper.kill('SIGKILL');
    });
  }
}
