/** Starts the writer on first use. Starting its thread eagerly would double the time to open a store. */
import type { WriterPort } from './port.ts';

export function lazyWriter(start: () => WriterPort): WriterPort {
  let port: WriterPort | null = null;
  const started = (): WriterPort => {
    port ??= start();
    return port;
  };
  return {
    prepare: () => void started(),
    buffer: (bytes) => started().buffer(bytes),
    releaseMemory: () => port?.releaseMemory(),
    submit: (job, done) => {
      // Do not start a thread just to close it.
      if (job.kind === 'close' && port === null) queueMicrotask(() => done(null, { kind: 'done' }));
      else started().submit(job, done);
    },
    terminate: async () => {
      await port?.terminate();
    },
  };
}
