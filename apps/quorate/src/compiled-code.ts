/** Saves the code that a start has compiled, to speed up later starts. */
import { subscribe } from 'node:diagnostics_channel';
import { flushCompileCache } from 'node:module';
import { enablePrivateCompileCache } from '@quorate/ctl/program';

/** The diagnostics channel on which the program announces its `StartCoverage`, once it has started. */
export const STARTED_CHANNEL = 'quorate:started';

/**
 * How much code a start has run. A cache from a member's first start lacks all of recovery, so a start that
 * has run more replaces it.
 */
export const StartCoverage = { EMPTY_STORE: 0, RECOVERED: 1, RECOVERED_AND_APPLIED: 2 } as const;

/** Call it before anything large is imported. Never throws. */
export function keepCompiledCode(environment: NodeJS.ProcessEnv): void {
  enablePrivateCompileCache(environment, { makesParents: true });
  // Node flushes on a normal exit, but a server usually ends by a signal.
  subscribe(STARTED_CHANNEL, () => flushCompileCache());
}
