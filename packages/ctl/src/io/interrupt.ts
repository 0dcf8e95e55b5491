/** Lets long-running commands end cleanly on SIGINT, SIGTERM or `io.interrupt`. */

import type { Io } from './io.ts';

export interface Interruption extends Disposable {
  /** Aborted at the first of these. */
  readonly signal: AbortSignal;
}

/** Catches the first SIGINT and SIGTERM, until it is disposed of. */
export function interruption({ io }: { readonly io: Io }): Interruption {
  if (io.interrupt !== undefined) return { signal: io.interrupt, [Symbol.dispose]() {} };
  const aborter = new AbortController();
  const abort = (): void => aborter.abort(new Error('interrupted'));
  process.once('SIGINT', abort).once('SIGTERM', abort);
  return {
    signal: aborter.signal,
    [Symbol.dispose]: () => process.off('SIGINT', abort).off('SIGTERM', abort),
  };
}

/** Keeps a second SIGINT or SIGTERM from ending the process during `work`, as it does at other times. */
export async function survivingSignals<T>(context: { readonly io: Io }, work: () => Promise<T>): Promise<T> {
  if (context.io.interrupt !== undefined) return work();
  const ignore = (): void => {};
  process.on('SIGINT', ignore).on('SIGTERM', ignore);
  return work().finally(() => process.off('SIGINT', ignore).off('SIGTERM', ignore));
}
