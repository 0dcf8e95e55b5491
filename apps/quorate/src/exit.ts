import { createRequire } from 'node:module';
import { makeBlocking } from '@quorate/ctl/program';

/**
 * Ends the process now, as a signal would; see _exit(2).
 *
 * `process.exit` first waits for libuv's threads. One of them may be asking a silent name server, and for all
 * that time the process would keep its ports and its data folder.
 */
export function exitAtOnce(status: number): never {
  restoreOutput();
  try {
    const libc = (createRequire(import.meta.url)('koffi') as typeof import('koffi')).load(null);
    libc.func('void _exit(int status)')(status);
  } catch {
    // The package is optional, and cannot be loaded without a free file descriptor.
  }
  process.exit(status);
}

/** Re-raises the signal so that the parent sees the cause. That would not end PID 1 of a container. */
export function endBySignal(name: NodeJS.Signals): void {
  if (process.pid === 1) exitAtOnce(0);
  restoreOutput();
  process.removeAllListeners(name);
  process.kill(process.pid, name);
}

/**
 * Node makes its pipes non-blocking, and undoes that only in `process.exit`. The next command of a script
 * would fail to write to them.
 */
function restoreOutput(): void {
  for (const stream of [process.stdout, process.stderr]) makeBlocking(stream);
}
