/** What failpoints do to a real process. */
import type { FailpointActions } from '../failures/failpoints.ts';

const cell = new Int32Array(new SharedArrayBuffer(4));

export const processActions: FailpointActions = {
  kill() {
    process.kill(process.pid, 'SIGKILL');
    // The signal is delivered asynchronously, and nothing may run in the meantime.
    for (;;) Atomics.wait(cell, 0, 0);
  },
  sleep(ms) {
    Atomics.wait(cell, 0, 0, ms);
  },
};
