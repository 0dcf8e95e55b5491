/** Ends deliveries. A claim is written once, so its revision is the token that identifies its delivery. */
import { QueueSettlement_Fate as Fate, type QueueSettlement } from '@quorate/proto';
import type { Reading } from '../procedure.ts';
import { leave, parseSpec, type Spec } from './groups.ts';
import { homeOf, isTicket, padded, valueKeyOf } from './keys.ts';
import { formerItems, migrate } from './migrate.ts';
import {
  after,
  freePosition,
  GROUP_WRITES,
  MAX_TIME_MS,
  one,
  type Plan,
  parseNote,
  Refusal,
  readEach,
  span,
} from './plan.ts';

export const MAX_REASON_LENGTH = 1_000;
/** A full store does not refuse a result, so this bounds what an item can leave there. */
export const MAX_RESULT_BYTES: number = 16 * 1024;
/**
 * A producer that repeats a push may come after the worker, so the id of an item outlives it by this time.
 */
const REMEMBER_MS = 3_600_000;
/** Ids are forgotten at whole minutes, so that one write forgets many. */
const FORGET_EVERY_MS = 60_000;
/** The most that one settlement writes. */
const WRITES_EACH = { item: 6, ticket: 8 + GROUP_WRITES };

export function* settle(plan: Plan, all: readonly QueueSettlement[]): Reading<void> {
  if (all.length === 0) return;
  const { result } = plan;
  const settlements = all.slice(0, plan.room / 2);
  if (!settlements.every(({ position }) => plan.isPosition(position)))
    throw new Refusal('got an invalid receipt');
  if (settlements.some((each) => each.result.length > MAX_RESULT_BYTES))
    throw new Refusal(`takes results of at most ${MAX_RESULT_BYTES} bytes`);
  const positions = settlements.map(({ position }) => position);
  const sorted = positions.toSorted();
  const [notes, ...claims] = yield [
    span('notes', sorted[0], after(sorted.at(-1)!)),
    // etcd leaves out the lease unless the value is asked for.
    ...positions.map((position) => one(`claims/${position}`, 'values')),
    ...(plan.isConverted ? [] : [formerItems()[0]!]),
  ];
  const hasFormer = !plan.isConverted && claims.pop()!.count > 0;
  result.isUnfinished = hasFormer && (yield* hasFormerItem(positions)) && (yield* migrate(plan)) > 0;
  if (result.isUnfinished) return;
  // Most items have no note, and one count shows that for all of them.
  const noteOfEach =
    notes!.count === 0 ? [] : yield positions.map((position) => one(`notes/${position}`, 'values'));
  const tickets = positions.filter(isTicket);
  const specs = yield* readEach(tickets, (ticket) => [one(`specs/${homeOf(ticket)}`, 'values')]);
  const ended = new Set<string>();
  for (const [at, settlement] of settlements.entries()) {
    const { position, token, fate, dueMs, isUnattempted } = settlement;
    const [claim, noted] = [claims[at]!.records[0], noteOfEach[at]?.records[0]];
    if (claim?.modRevision !== Number(token) || ended.has(position)) {
      result.leases.push(0n);
      continue;
    }
    const spec = isTicket(position) ? parseSpec(specs[tickets.indexOf(position)]![0]) : undefined;
    if (plan.room < WRITES_EACH[spec ? 'ticket' : 'item']) break;
    const note = parseNote(noted, 1);
    const attempts = Math.max(0, note.attempts - Number(isUnattempted));
    if (fate !== Fate.RELEASED) {
      const { id } = spec ?? note;
      const hasRoom =
        fate === Fate.BURIED
          ? yield* bury(plan, settlement, attempts, id, spec)
          : remember(plan, settlement, id);
      if (!hasRoom) break;
      if (spec) leave(plan, position, spec);
      plan.delete(`jobs/${position}`);
      if (noted) plan.delete(`notes/${position}`);
    } else {
      plan.putNote(position, { ...note, attempts, crashes: isUnattempted ? note.crashes : 0 });
      plan.schedule(position, plan.timeOf(dueMs));
    }
    plan.expect(claim.name, claim);
    plan.delete(claim.name);
    ended.add(position);
    result.leases.push(claim.lease);
  }
  result.isUnfinished = result.leases.length < all.length;
}

/** A delivery that an earlier release has begun can end only after its item has moved. */
function* hasFormerItem(positions: readonly string[]): Reading<boolean> {
  const found = yield positions.map((position) => one(`items/${position}`));
  return found.some(({ count }) => count > 0);
}

/** Keeps the id of an item that is done, with its result. @returns false if the step has no room for that */
function remember(plan: Plan, { position: ticket, result }: QueueSettlement, id: string): boolean {
  if (id === '') return true;
  if (result.length > 0 && !plan.mayCopy(result)) return false;
  const position = homeOf(ticket);
  if (plan.doubtsTime) {
    // A lease ends by the server's time, so no caller's wrong clock can make the queue forget early.
    plan.grantTtlSec = (REMEMBER_MS + FORGET_EVERY_MS) / 1000;
    plan.writes.push([`ids/${id}`, `${position} ${MAX_TIME_MS}`, 0n]);
    if (result.length > 0) plan.writes.push([`results/${position}`, result, 0n]);
    return true;
  }
  const untilMs = Math.ceil((plan.nowMs + REMEMBER_MS) / FORGET_EVERY_MS) * FORGET_EVERY_MS;
  plan.put(`ids/${id}`, `${position} ${untilMs}`);
  plan.put(`forget/${padded(untilMs)}-${position}`, id);
  if (result.length > 0) plan.put(`results/${position}`, result);
  return true;
}

/** @returns false if the step has no room for the value */
function* bury(
  plan: Plan,
  settlement: QueueSettlement,
  attempts: number,
  id: string,
  spec: Spec | undefined,
): Reading<boolean> {
  const [found] = yield [one(valueKeyOf(settlement.position), 'values')];
  const value = found!.records[0]?.value;
  if (value === undefined) return true;
  if (!plan.mayCopy(value)) return false;
  const home = homeOf(settlement.position);
  const position = yield* freePosition(plan, 'dead', home);
  const reason = settlement.reason.slice(0, MAX_REASON_LENGTH).toWellFormed();
  const buriedAt = new Date(plan.nowMs).toISOString();
  const { group, groupConcurrency, priority } = spec ?? {};
  const details = { attempts, reason, buriedAt, id: id || undefined, group, groupConcurrency, priority };
  plan.put(`dead/${position}`, value);
  plan.put(`reasons/${position}`, JSON.stringify(details));
  if (id !== '' && position !== home) plan.put(`ids/${id}`, position);
  return true;
}
