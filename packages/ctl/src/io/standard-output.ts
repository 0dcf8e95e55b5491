/**
 * Standard output and error, without a side effect on other programs.
 *
 * Node makes a pipe non-blocking, and the flag is shared by all that have inherited the pipe. The other
 * commands of a script would then fail to write to it. On Linux, opening it again gives us a flag of our own.
 */
import { constants, fstatSync, openSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { makeBlocking } from '../unsafe/blocking.ts';

export function standardOutput(name: 'stdout' | 'stderr'): Writable {
  const inherited = name === 'stdout' ? 1 : 2;
  try {
    if (process.platform === 'linux' && fstatSync(inherited).isFIFO()) {
      const fd = openSync(`/proc/self/fd/${inherited}`, constants.O_WRONLY | constants.O_NONBLOCK);
      // Node opens `process.stderr` by itself, though we do not write to it.
      if (name === 'stderr') makeBlocking(process.stderr);
      return new Socket({ fd, readable: false });
    }
  } catch {
    // The pipe belongs to another user, or has no reader any more.
  }
  return process[name];
}
