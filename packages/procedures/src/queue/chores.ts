/**
 * The work that a take does first: moving old items, waking those that are due, advancing groups, forgetting
 * ids.
 */
import { type ProcedureRead, type Reading, textOf } from '../procedure.ts';
import { REMINDERS } from './groups.ts';
import { padded } from './keys.ts';
import { formerItems, migrate } from './migrate.ts';
import { GROUP_WRITES, one, type Plan, readEach, span } from './plan.ts';

/** The most that waking an item or forgetting an id needs. */
const WRITES_EACH = 3;

function dueBy(folder: 'due' | 'forget', nowMs: number, limit = 0): ProcedureRead {
  return span(folder, '', padded(nowMs + 1), limit);
}

/** Counts each kind of chore. */
export function choreCounts({ nowMs, isConverted }: Plan): ProcedureRead[] {
  return [dueBy('due', nowMs), dueBy('forget', nowMs), ...(isConverted ? [] : formerItems())];
}

/**
 * Does as many as one write has room for. Only the items of earlier releases must all be dealt with before
 * the take goes on, since they are the oldest.
 * @param counts what `choreCounts` has found
 */
export function* doChores(plan: Plan, counts: readonly number[]): Reading<void> {
  const [due = 0, forgotten = 0, items = 0, delayed = 0] = counts;
  plan.result.isUnfinished = true;
  if (items + delayed > 0) plan.result.hasMoreChores = (yield* migrate(plan)) < items + delayed;
  if (due > 0 && plan.room >= WRITES_EACH) yield* wake(plan, Math.floor(plan.room / WRITES_EACH));
  if (forgotten > 0 && plan.room >= WRITES_EACH) yield* forget(plan, Math.floor(plan.room / WRITES_EACH));
}

function* wake(plan: Plan, limit: number): Reading<void> {
  const first = plan.level < 3 ? '' : REMINDERS.end;
  const [reminders, found] = yield [
    { ...span('due', '', first || '\0', limit), wants: 'values' },
    span('due', first, padded(plan.nowMs + 1), limit),
  ];
  // Neither kind may keep the other waiting for ever.
  const due = found!.records.slice(0, reminders!.count > 0 ? Math.ceil(limit / 2) : limit);
  const woken = new Map<string, bigint>();
  for (const record of due) {
    const { position, timeMs } = plan.timedPositionOf(record);
    plan.expect(record.name, record);
    plan.delete(record.name);
    woken.set(position, timeMs);
  }
  for (const [position, timeMs] of woken) {
    plan.delete(`resting/${position}`);
    // The time lets a client with a better clock put the item back to rest.
    plan.put(`ready/${position}`, plan.doubtsTime ? String(timeMs) : '');
  }
  for (const record of reminders!.records) {
    if (plan.room <= GROUP_WRITES) break;
    // This refuses a foreign key, and a caller that could not take the group's items.
    plan.timedPositionOf(record);
    plan.delete(record.name);
    plan.changeOf(textOf(record)!).reminders.push(record);
  }
}

function* forget(plan: Plan, limit: number): Reading<void> {
  const [found] = yield [{ ...dueBy('forget', plan.nowMs, limit), wants: 'values' }];
  const { records } = found!;
  const pointers = yield* readEach(records, (record) => [one(`ids/${textOf(record)}`, 'values')]);
  for (const [at, record] of records.entries()) {
    const { timeMs, position } = plan.timedPositionOf(record);
    const [pointer] = pointers[at]!;
    plan.delete(record.name);
    if (plan.level >= 3) plan.delete(`results/${position}`);
    // The id may belong to a new item by now.
    if (pointer === undefined || textOf(pointer) !== `${position} ${timeMs}`) continue;
    plan.expect(pointer.name, pointer);
    plan.delete(pointer.name);
  }
}
