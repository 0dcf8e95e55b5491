import type { Env } from './env.ts';

/**
 * Resolves after `ms`, or as soon as `signal` is aborted.
 * @param onSleep receives a function that ends the sleep early
 */
export function sleep(
  env: Pick<Env, 'setTimer'>,
  ms: number,
  signal: AbortSignal,
  onSleep?: (wake: () => void) => void,
): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const wake = (): void => {
      timer.cancel();
      signal.removeEventListener('abort', wake);
      resolve();
    };
    const timer = env.setTimer(ms, wake);
    signal.addEventListener('abort', wake);
    onSleep?.(wake);
  });
}
