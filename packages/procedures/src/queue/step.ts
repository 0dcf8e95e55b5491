/**
 * The one procedure that changes a queue: it pushes items, cancels one, or ends deliveries and begins others.
 * A member runs it within a log entry, and a client runs it against etcd. Read `keys.ts` first.
 *
 * All parts of a step read the state from before it, and write different keys. Each does as much as one write
 * has room for. What a step writes is part of the log's format, so it cannot change once it is released.
 */
import { EMPTY_BYTES, type QueueStep } from '@quorate/proto';
import type { ProcedureDecision, Reading } from '../procedure.ts';
import { cancel } from './cancel.ts';
import { advanceGroups } from './groups.ts';
import { MAX_TIME_MS, Plan, Refusal, type StepContext, type StepResult } from './plan.ts';
import { push } from './push.ts';
import { settle } from './settle.ts';
import { take } from './take.ts';

export interface StepDecision extends ProcedureDecision<StepResult> {
  /** Whether a full database or prefix refuses it. */
  readonly isCharged: boolean;
  /** Why it cannot be done, or empty. */
  readonly refusal: string;
}

export function* queueStep(asked: QueueStep, context: StepContext): Reading<StepDecision> {
  const step = context.level < 3 ? asOfLevel2(asked) : asked;
  const { nowMs, pushes, settlements } = step;
  const plan = new Plan(context, nowMs, step.take?.knowsTickets);
  const { result } = plan;
  // Only a worker both settles and takes, and its first take has converted the queue.
  plan.isConverted = plan.level >= 3 && step.take !== undefined && settlements.length > 0;
  try {
    const times = [nowMs, ...[...pushes, ...settlements].map(({ dueMs }) => dueMs)];
    if (times.some((timeMs) => timeMs < 0n || timeMs > MAX_TIME_MS)) throw new Refusal('got an invalid time');
    if (pushes.length > 0) yield* push(plan, pushes);
    else if (step.cancel !== '') yield* cancel(plan, step.cancel);
    else {
      yield* settle(plan, settlements);
      // In a client, a take that loses a race would otherwise undo the settlements too.
      if (step.take !== undefined && plan.runner === 'client' && settlements.length > 0)
        result.isUnfinished = true;
      if (step.take !== undefined && !result.isUnfinished) yield* take(plan, step.take);
    }
    if (plan.groups.size > 0) {
      const hasIssued = yield* advanceGroups(plan);
      // The take could not see these tickets yet.
      if (hasIssued && step.take && result.jobs.length === 0 && !result.isBlocked) result.isUnfinished = true;
    }
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return {
      unchanged: [],
      writes: [],
      result: new Plan(context).result,
      isCharged: false,
      refusal: error.message,
    };
  }
  const { unchanged, writes, isCharged } = plan;
  const needsLease = result.jobs.length > 0 && result.lease === 0n;
  const grantTtlSec = needsLease ? Number(step.take!.ttlSec) : plan.grantTtlSec;
  return { unchanged, writes, grantTtlSec, result, isCharged, refusal: '' };
}

/** The step as a member of level 2 decodes it, which is without the later fields. */
function asOfLevel2({ nowMs, pushes, settlements, take }: QueueStep): QueueStep {
  return {
    nowMs,
    pushes: pushes.map((each) => ({ ...each, group: '', groupConcurrency: 0, priority: 0, traceparent: '' })),
    settlements: settlements.map((each) => ({ ...each, result: EMPTY_BYTES })),
    take: take && { ...take, sparesRoom: false, sparedTo: '' },
    cancel: '',
  };
}
