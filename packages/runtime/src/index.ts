export { Budget, type BudgetOptions, SMALL_BYTES } from './memory/budget.ts';
export type { BudgetClock, Owner, Reservation, Waiter } from './memory/types.ts';
export { sizeClassOf } from './memory/wait-queue.ts';
