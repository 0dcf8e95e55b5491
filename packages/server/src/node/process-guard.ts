/**
 * Handles uncaught errors. The state of the process is unknown after one, so the member must stop at once.
 * Acknowledged writes are safe in the WAL.
 */

import type { Logger } from '../env.ts';
import { remedyFor } from '../failures/remedy.ts';

/**
 * @param onUncaught should abort the member and exit
 * @returns a function that removes the handlers
 */
export function guardProcess(log: Logger, onUncaught: (error: Error) => void): () => void {
  const uncaught = (reason: unknown) => {
    const error = reason instanceof Error ? reason : new Error(String(reason));
    log.log('fatal', 'an error was not caught', { error, ...remedyFor(error), stack: error.stack });
    onUncaught(error);
  };
  process.on('uncaughtException', uncaught);
  process.on('unhandledRejection', uncaught);
  return () => {
    process.off('uncaughtException', uncaught);
    process.off('unhandledRejection', uncaught);
  };
}
