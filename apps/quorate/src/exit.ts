import { createRequire } from 'node:module';

/**
 * Ends the process now, as a signal would; see _exit(2).
 *
 * `process.exit` first waits for libuv's threads. One of them may be asking a silent name server, and for all
 * that time the process would keep its ports and its data folder.
 */
export function exitAtOnce(status: number): never {
  try {
    const libc = (createRequire(import.meta.url)('koffi') as typeof import('koffi')).load(null);
    libc.func('void _exit(int status)')(status);
  } catch {
    // The package is optional, and cannot be loaded without a free file descriptor.
  }
  process.exit(status);
}
