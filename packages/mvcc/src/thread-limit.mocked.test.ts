import { expect, test, vi } from 'vitest';
import { startWorker } from './start-worker.ts';

// What Node throws when the kernel refuses another thread.
vi.mock('node:worker_threads', () => ({
  Worker: class {
    constructor() {
      throw Object.assign(new Error('EAGAIN'), { code: 'ERR_WORKER_INIT_FAILED' });
    }
  },
}));

test('a thread that the kernel refuses names the limits to raise', () => {
  expect(() => startWorker(new URL(import.meta.url), {})).toThrow(/cannot start a thread.*TasksMax/);
});
