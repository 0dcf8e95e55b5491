/** V8 features that cost memory from the first requests on. */
import { setFlagsFromString } from 'node:v8';
import type { YoungGrowth } from './young-growth.ts';

const FEATURES = [
  // If one scavenge finds most requests in flight, V8 would allocate all later ones in the old generation.
  'allocation-site-pretenuring',
  // Finished compilations would be freed only when no other waits: 40 MiB when a load begins.
  'maglev-destroy-on-background',
];

/** Turns them off. Call it after the start, because a code cache is only valid for the same flags. */
export function useServingFlags(youngGrowth: YoungGrowth): void {
  // Until the governor decides. It could not undo a doubling.
  youngGrowth.set(false);
  for (const feature of FEATURES) setFlagsFromString(`--no-${feature}`);
}

/** Runs `work` with the flags of the start. */
export function withStartFlags(youngGrowth: YoungGrowth, work: () => void): void {
  youngGrowth.set(true);
  for (const feature of FEATURES) setFlagsFromString(`--${feature}`);
  work();
  useServingFlags(youngGrowth);
}
