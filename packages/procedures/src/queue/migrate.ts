/**
 * Converts the items of the first layout, which a stored queue or an export may still have:
 *
 *     items/ID         the value of an item that is ready or delivered
 *     delayed/TIME-ID  the value of a delayed item
 *     attempts/ID      its version counts the deliveries
 *
 * Such an id is a position. Claims, dead letters and waiters have the same keys in both layouts.
 */
import type { ProcedureRead, Reading } from '../procedure.ts';
import { freePosition, one, type Plan, readEach, span } from './plan.ts';

/** The most that one item needs. */
const WRITES_EACH = 6;
/** Each value may have over a megabyte. */
const READ_AT_ONCE = 8;

/** The warning to older workers sorts before the digits. */
export function formerItems(limit = 0): ProcedureRead[] {
  return [span('items', '0', null, limit), span('delayed', '', null, limit)];
}

/** @returns how many items it has moved */
export function* migrate(plan: Plan): Reading<number> {
  const limit = Math.floor(plan.room / WRITES_EACH);
  if (limit === 0) return 0;
  const [stored, items, delayed] = yield [one('head', 'values'), ...formerItems(limit)];
  const all = [
    ...items!.records.map((item) => ({ name: item.name, position: plan.positionOf(item), timeMs: 0n })),
    ...delayed!.records.map((item) => ({ name: item.name, ...plan.timedPositionOf(item) })),
  ].slice(0, limit);
  const moved = yield* move(plan, all);
  const head = plan.parseHead(stored!);
  if (moved > 0 && head.record === undefined) plan.putHead(head);
  return moved;
}

interface FormerItem {
  readonly name: string;
  readonly position: string;
  /** 0 unless it is delayed. */
  readonly timeMs: bigint;
}

function* move(plan: Plan, all: readonly FormerItem[]): Reading<number> {
  const seen = new Set<string>();
  for (let start = 0; start < all.length; start += READ_AT_ONCE) {
    const group = all.slice(start, start + READ_AT_ONCE);
    const found = yield* readEach(group, ({ name, position: id }) => [
      one(name, 'values'),
      one(`attempts/${id}`),
      one(`claims/${id}`),
      one(`jobs/${id}`),
    ]);
    for (const [at, { name, position: id, timeMs: dueMs }] of group.entries()) {
      const [item, counted, claim, rival] = found[at]!;
      // Of two items with one id, the second waits for the next step, which sees the first.
      if (seen.has(id) || !plan.mayCopy(item!.value)) return start + at;
      const position = rival ? yield* freePosition(plan, 'jobs', id) : id;
      seen.add(id).add(position);
      plan.expect(name, item);
      plan.expect(`attempts/${id}`, counted);
      plan.expect(`claims/${id}`, claim);
      plan.expect(`jobs/${id}`, rival);
      plan.delete(name);
      plan.put(`jobs/${position}`, item!.value);
      if (counted) {
        plan.delete(counted.name);
        plan.putNote(position, { attempts: counted.version, deliveries: counted.version });
      }
      if (!claim || rival || dueMs !== 0n) plan.schedule(position, dueMs > plan.nowMs ? dueMs : 0n);
    }
  }
  return all.length;
}
