import { EventEmitter } from 'node:events';
import { expect, test, vi } from 'vitest';
import { type FromWorker, threadedWriter } from './port.ts';

const worker = Object.assign(new EventEmitter(), { postMessage() {} });
vi.mock('../start-worker.ts', () => ({ startWorker: () => worker }));

// Node emits in this order if the thread replies and then throws while the main thread is busy.
test("a reply that arrives after its thread's error is dropped", () => {
  const onFatal = vi.fn();
  const done = vi.fn();
  const port = threadedWriter({ directory: 'unused', mapSizeBytes: 0, blockKeys: 1 }, undefined, onFatal);
  port.submit({ kind: 'resume' }, done);
  const error = new Error('the thread has thrown');
  worker.emit('error', error);
  worker.emit('message', { id: 1, result: { kind: 'done' }, spent: null } satisfies FromWorker);
  worker.emit('exit', 1);
  expect(onFatal.mock.calls).toEqual([[error]]);
  expect(done.mock.calls).toEqual([[error, null]]);
});
