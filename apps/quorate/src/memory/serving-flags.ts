/** V8 defaults that cost memory or CPU time from the first requests on. */
import { setFlagsFromString } from 'node:v8';
import type { YoungGrowth } from './young-growth.ts';

const FLAGS = [
  // If one scavenge finds most requests in flight, V8 would allocate all later ones in the old generation.
  { start: '--allocation-site-pretenuring', serving: '--no-allocation-site-pretenuring' },
  // Finished compilations would be freed only when no other waits: 40 MiB when a load begins.
  { start: '--maglev-destroy-on-background', serving: '--no-maglev-destroy-on-background' },
  // A full collection seldom finds an instance of a class that lives for one call. The third in a row would
  // free its hidden class, and with that all optimised code that has seen it.
  { start: '--retain-maps-for-n-gc=2', serving: '--retain-maps-for-n-gc=100' },
];

/** Call it after the start, because a code cache is only valid for the same flags. */
export function useServingFlags(youngGrowth: YoungGrowth): void {
  // Until the governor decides. It could not undo a doubling.
  youngGrowth.set(false);
  for (const { serving } of FLAGS) setFlagsFromString(serving);
}

/** Runs `work` with the flags of the start. */
export function withStartFlags(youngGrowth: YoungGrowth, work: () => void): void {
  youngGrowth.set(true);
  for (const { start } of FLAGS) setFlagsFromString(start);
  work();
  useServingFlags(youngGrowth);
}
