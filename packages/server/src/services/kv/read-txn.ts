/**
 * Read-only txns, answered without a log entry (sem-069). Everything is read at the revision that is current
 * when the txn starts. If a compaction passes that revision meanwhile, or a snapshot replaces the store, the
 * txn restarts.
 */

import { CompactedError, type RangeResult, StoreReplacedError } from '@quorate/mvcc';
import { compareRange, counterexampleOptions } from '../../apply/compare.ts';
import type { Compare, RangeOperation, TxnOperation, TxnStep } from '../../apply/operations.ts';
import { RangeBudget } from '../../apply/range-budget.ts';
import type { RangeOutcome, TxnOutcome } from '../../apply/results.ts';
import { checkRevision } from '../../apply/txn.ts';
import { NO_ROOM } from '../answers.ts';
import { ResponseTooLargeError } from '../header.ts';
import { whenAdmitted } from '../read-context.ts';
import { type AnswerContext, readOutcome } from './read-outcome.ts';

/** Whether both branches hold only ranges. Any nested txn, even an empty one, counts as a write. */
export function isReadOnly(operation: TxnOperation): boolean {
  return operation.success.every(isRange) && operation.failure.every(isRange);
}

/** Whether every range in both branches is serializable; true for empty branches. */
export function isSerializable(operation: TxnOperation): boolean {
  return operation.success.every(isSerializableRange) && operation.failure.every(isSerializableRange);
}

function isRange(step: TxnStep): step is RangeOperation {
  return step.kind === 'range';
}

function isSerializableRange(step: TxnStep): boolean {
  return step.kind === 'range' && step.serializable;
}

/** Limits restarts caused by compactions and snapshots. */
const MAX_ATTEMPTS = 3;

type TxnDone = (error: Error | null, outcome: TxnOutcome | null) => void;

/**
 * @param operation one for which `isReadOnly` holds
 * @param done gets `NO_ROOM` if the txn has to wait, and be read again from its start
 */
export function readTxn(context: AnswerContext, operation: TxnOperation, done: TxnDone, attempt = 1): void {
  whenAdmitted(context, done, () => attemptTxn(context, operation, done, attempt));
}

function attemptTxn(context: AnswerContext, operation: TxnOperation, done: TxnDone, attempt: number): void {
  const { store } = context.member;
  const { revision, compactRevision, gaps } = store;
  function fail(error: Error): void {
    const isOvertaken =
      error instanceof StoreReplacedError ||
      (error instanceof CompactedError && store.compactRevision > revision);
    if (isOvertaken && attempt < MAX_ATTEMPTS) readTxn(context, operation, done, attempt + 1);
    else done(error, null);
  }
  evaluateCompares(context, operation.compare, revision, fail, (succeeded) => {
    const steps = (succeeded ? operation.success : operation.failure).filter(isRange);
    try {
      for (const step of steps) checkRevision({ revision, compactRevision, gaps }, step.revision);
    } catch (error) {
      fail(error as Error);
      return;
    }
    readRanges(context, steps, revision, fail, (responses) =>
      done(null, { kind: 'txn', revision, succeeded, responses }),
    );
  });
}

function evaluateCompares(
  context: AnswerContext,
  compares: readonly Compare[],
  revision: number,
  fail: (error: Error) => void,
  done: (succeeded: boolean) => void,
): void {
  const { member, call } = context;
  let at = 0;
  const next = withoutRecursion(() => {
    const compare = compares[at++];
    if (compare === undefined) {
      done(true);
      return;
    }
    const judge = (error: Error | null, result: RangeResult | null): void => {
      if (error !== null) fail(error);
      else if (compareRange(compare, result!)) next();
      else done(false);
    };
    const read = (): void => member.store.range(counterexampleOptions(compare, revision), judge, call);
    if (compare.rangeEnd.length === 0) read();
    else whenAdmitted(context, fail, read);
  });
  next();
}

function readRanges(
  context: AnswerContext,
  steps: readonly RangeOperation[],
  revision: number,
  fail: (error: Error) => void,
  done: (responses: RangeOutcome[]) => void,
): void {
  const responses: RangeOutcome[] = [];
  const budget = new RangeBudget(context.member.limits.maxCallBytes);
  const next = withoutRecursion(() => {
    const step = steps[responses.length];
    // Many small ranges add up, and so do those that were read in one slice.
    if (step !== undefined && !context.room.claim(budget.heldBytes)) {
      fail(NO_ROOM);
      return;
    }
    if (step === undefined) {
      done(responses);
      return;
    }
    if (!budget.admit()) {
      const { bytes, maxBytes } = budget.tooLarge!;
      fail(new ResponseTooLargeError(bytes, maxBytes));
      return;
    }
    readOutcome(context, step.revision > 0 ? step : { ...step, revision }, budget, (error, outcome) => {
      if (error === null) {
        responses.push({ ...outcome!, revision });
        next();
      } else fail(error);
    });
  });
  next();
}

/** Most steps end synchronously, and a thousand that call each other would overflow the stack. */
function withoutRecursion(step: () => void): () => void {
  let dueCount = 0;
  return () => {
    if (dueCount++ > 0) return;
    for (; dueCount > 0; dueCount--) step();
  };
}
