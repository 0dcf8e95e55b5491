/**
 * Long computations as generators that yield every thousand items. The applier has its transaction run them;
 * the read path hands them to a `Slicer`, so that one large response does not block the event loop.
 */
import type { SlicedWork, Steps } from '@quorate/mvcc';

export function asSlicedWork<Result>(steps: Steps<Result>): SlicedWork<Result> {
  return {
    step(clockMs, deadlineMs) {
      let step = steps.next();
      while (step.done !== true && clockMs() < deadlineMs) step = steps.next();
      return step.done === true ? step.value : null;
    },
  };
}
