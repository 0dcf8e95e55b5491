import type { Conversion } from '@quorate/mvcc';
import type { Logger } from '../env.ts';

/**
 * Tells the operator why this start takes longer, and that the earlier release no longer opens the folder.
 */
export function logConversion(log: Logger, { isComplete, ...fields }: Conversion): void {
  log.log('info', `${isComplete ? 'converted' : 'converting'} the store to a new data format`, fields);
}
