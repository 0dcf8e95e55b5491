/** Lets long-running commands end cleanly on SIGINT, SIGTERM or `io.interrupt`. */
import type { Io } from './io.ts';

/** @returns a signal that is aborted at the first of these, and a way to stop listening */
export function interruption(context: { readonly io: Io }): { readonly signal: AbortSignal; stop(): void } {
  const aborter = new AbortController();
  const abort = (): void => aborter.abort(new Error('interrupted'));
  const { interrupt } = context.io;
  if (interrupt !== undefined) {
    if (interrupt.aborted) abort();
    interrupt.addEventListener('abort', abort, { once: true });
    return { signal: aborter.signal, stop: () => interrupt.removeEventListener('abort', abort) };
  }
  process.once('SIGINT', abort);
  process.once('SIGTERM', abort);
  return {
    signal: aborter.signal,
    stop() {
      process.removeListener('SIGINT', abort);
      process.removeListener('SIGTERM', abort);
    },
  };
}

/** Keeps a second SIGINT or SIGTERM from ending the process during `work`, as it does at other times. */
export async function survivingSignals<T>(context: { readonly io: Io }, work: () => Promise<T>): Promise<T> {
  if (context.io.interrupt !== undefined) return work();
  const ignore = (): void => {};
  process.on('SIGINT', ignore);
  process.on('SIGTERM', ignore);
  try {
    return await work();
  } finally {
    process.removeListener('SIGINT', ignore);
    process.removeListener('SIGTERM', ignore);
  }
}
