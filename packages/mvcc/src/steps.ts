/**
 * Long work as a generator. It yields wherever it may be interrupted, about once a millisecond or more often.
 */
export type Steps<Result> = Generator<void, Result, void>;

export function runToEnd<Result>(steps: Steps<Result>): Result {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}
