/**
 * Runs JSON encoding tasks round-robin in one shared time slice per event loop turn, so that a hundred large
 * responses delay other work no more than a single one does.
 */
import { RoundRobin } from '@quorate/mvcc';
import type { Env } from '../env.ts';

const SLICE_MS = 4;

/** Each task does well under a millisecond of work and returns whether it has more. */
export class WorkScheduler extends RoundRobin {
  constructor(env: Pick<Env, 'monotonicMs' | 'afterPoll'>) {
    super(env, SLICE_MS);
  }
}
