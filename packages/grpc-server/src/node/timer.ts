/** Node fires a timeout with a longer delay, about 25 days, at once. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/**
 * Like `setTimeout`, for a delay of any length.
 * @param keepsAlive whether the timer keeps the process alive
 */
export function setLongTimer(delayMs: number, callback: () => void, keepsAlive: boolean): { cancel(): void } {
  let timeout: NodeJS.Timeout;
  function wait(leftMs: number): void {
    if (leftMs > MAX_TIMEOUT_MS) timeout = setTimeout(wait, MAX_TIMEOUT_MS, leftMs - MAX_TIMEOUT_MS);
    else timeout = setTimeout(callback, leftMs);
    if (!keepsAlive) timeout.unref();
  }
  wait(delayMs);
  return { cancel: () => clearTimeout(timeout) };
}
