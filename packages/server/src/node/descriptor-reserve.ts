/**
 * Logs when the process runs out of file descriptors. libuv then drops new connections silently, so the only
 * way to notice is to try opening a file.
 */
import { closeSync, openSync } from 'node:fs';
import type { Env, Timer } from '../env.ts';

/** The per-process and the system-wide limit. */
const EXHAUSTED_CODES = new Set(['EMFILE', 'ENFILE']);
const INTERVAL_MS = 1_000;

/** @param open opens and closes a file descriptor, or throws the system's error */
export function watchDescriptors(
  { setTimer, log }: Pick<Env, 'setTimer' | 'log'>,
  open: () => void = () => closeSync(openSync('/', 'r')),
): { stop(): void } {
  let wasExhausted = false;
  let timer: Timer;
  const probe = (): void => {
    const code = codeOf(open);
    const exhausted = code !== null && EXHAUSTED_CODES.has(code);
    if (exhausted && !wasExhausted) {
      log.log('warn', 'no file descriptors left: new connections are closed, open ones are served', { code });
    } else if (!exhausted && wasExhausted) {
      log.log('info', 'there are file descriptors again: new connections are served');
    }
    wasExhausted = exhausted;
    timer = setTimer(INTERVAL_MS, probe);
  };
  timer = setTimer(INTERVAL_MS, probe);
  return { stop: () => timer.cancel() };
}

function codeOf(open: () => void): string | null {
  try {
    open();
    return null;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? '';
  }
}
