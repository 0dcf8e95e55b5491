/** Synchronous output for child processes that may be killed at any moment. */
import { writeSync } from 'node:fs';

/** Writes a line to standard output before returning. Blocks and retries on EAGAIN or a short write. */
export function sayLine(line: string): void {
  const bytes = Buffer.from(`${line}\n`);
  for (let said = 0; said < bytes.length;) {
    try {
      said += writeSync(1, bytes, said);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  }
}
