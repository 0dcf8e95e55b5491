import { Worker } from 'node:worker_threads';
import { expect, test, vi } from 'vitest';
import { threadedReceiver } from '../../src/snapshot/sink.ts';

vi.mock('node:worker_threads', { spy: true });

test('a thread that cannot be started fails the transfer, and leaves nothing for the exit to wait for', () => {
  const failure = new Error('EAGAIN');
  vi.mocked(Worker).mockImplementationOnce(function refuse() {
    throw failure;
  });
  const exitListeners = process.listenerCount('exit');
  const port = threadedReceiver({ directory: 'unused', mapSizeBytes: 2 ** 20, blockKeys: 64, name: 'r' });
  const done = vi.fn();
  port.send(new Uint8Array(1), done);
  port.abort();
  expect(done).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ cause: failure }), null);
  expect(process.listenerCount('exit')).toBe(exitListeners);
});
