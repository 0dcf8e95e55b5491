export { Budget, type BudgetOptions, SMALL_BYTES } from './memory/budget.ts';
export type { BudgetClock, Owner, Reservation, Waiter } from './memory/types.ts';
export { sizeClassOf } from './memory/wait-queue.ts';
export { allowedMs, Scheduler, type TurnClock, withScheduler } from './time/scheduler.ts';
export { SLICE_MS, slicesFor, turnMsOf, type WorkKind } from './time/shares.ts';
export { type Steps, WorkQueue } from './time/work-queue.ts';
