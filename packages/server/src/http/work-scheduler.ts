/**
 * Runs encoding tasks round-robin in one shared time slice per event loop turn, so that a hundred large
 * responses delay other work no more than a single one does.
 */
import { RoundRobin, type Steps, type TurnClock } from '@quorate/mvcc';

const SLICE_MS = 4;

/** Each task does well under a millisecond of work and returns whether it has more. */
export class WorkScheduler extends RoundRobin {
  constructor(env: TurnClock) {
    super(env, SLICE_MS);
  }

  /** Runs `steps` as one task. Rejects with what they throw. */
  run<Result>(steps: Steps<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.add(() => {
        try {
          const step = steps.next();
          if (!step.done) return true;
          resolve(step.value);
        } catch (error) {
          reject(error);
        }
        return false;
      });
    });
  }
}
