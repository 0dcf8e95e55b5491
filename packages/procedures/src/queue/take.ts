/** Claims the oldest items, after leaving one for each waiter that is ahead in the line. */
import { EMPTY_BYTES, type QueueTake } from '@quorate/proto';
import { type Reading, textOf } from '../procedure.ts';
import { choreCounts, doChores } from './chores.ts';
import { parseSpec } from './groups.ts';
import { homeOf, isTicket } from './keys.ts';
import { type Note, one, type Plan, parseNote, readEach, span } from './plan.ts';
import { search } from './search.ts';

/** The most items of one take. */
export const MAX_TAKEN = 160;
/** A waiter far back in the line skips no more items than this, though it still leaves as many as are due. */
const MAX_SKIPPED = 40;
/** So many deliveries of an item pass while the store is full, so that consumers can empty a full queue. */
const FREE_DELIVERIES = 5;
/** A take that spares room looks at so many more items, since it may pass over any of them. */
const MAX_SPARED = 128;
/** The most that one item needs. */
const WRITES_EACH = 3;

export function* take(plan: Plan, request: QueueTake): Reading<void> {
  const { result } = plan;
  const { place, lease } = request;
  const [stored, waiters, ...chores] = yield [
    one('head', 'values'),
    span('waiters', '', place || null),
    ...(request.skipsChores ? [] : choreCounts(plan)),
  ];
  const counts = chores.map(({ count }) => count);
  if (counts.some((count) => count > 0)) return yield* doChores(plan, counts);
  const head = plan.parseHead(stored!);
  const ahead = waiters!.count;
  const limit = Math.min(request.limit, MAX_TAKEN, ahead === 0 ? MAX_TAKEN : (yield* countReady()) - ahead);
  if (limit <= 0) return;
  const skipped = Math.min(ahead, MAX_SKIPPED);
  const wanted = skipped + limit + (request.sparesRoom ? MAX_SPARED : 0);
  const { candidates, searchedTo, isCut } = yield* search(plan, head.cursor, wanted, request.sparedTo);
  let cursor = head.cursor;
  let handled = 0;
  let hasCleaned = false;
  for (const { position, job, mark, noted } of candidates) {
    if (plan.room < WRITES_EACH || result.jobs.length === limit || result.jobs.at(-1)?.isAlone) break;
    const isLost = mark === undefined && position <= head.cursor;
    const former = parseNote(noted, Number(isLost));
    // A client whose clock is ahead may have woken the item too early.
    const dueMs = plan.doubtsTime ? Number(textOf(mark)) : 0;
    if (job === undefined || (Number.isSafeInteger(dueMs) && dueMs > plan.nowMs)) {
      plan.expect(`ready/${position}`, mark);
      plan.delete(`ready/${position}`);
      if (job !== undefined) plan.schedule(position, BigInt(dueMs));
      hasCleaned = true;
    } else if (request.sparesRoom && former.deliveries >= FREE_DELIVERIES) {
      result.sparedTo = position;
    } else if (handled < skipped) {
      if (mark === undefined && !isLost) plan.schedule(position, 0n);
    } else {
      const note = nextNote(former, isLost, request);
      result.isBlocked = note.isAlone && !request.isIdle;
      if (note.isAlone && (result.isBlocked || result.jobs.length > 0)) break;
      // Any rival that claims an item without a mark either moves the cursor or writes its note.
      if (mark) plan.expect(mark.name, mark);
      else if (isLost) {
        plan.expect(job.name, job);
        plan.expect(`notes/${position}`, noted);
      }
      if (mark) plan.delete(mark.name);
      if (noted || isLost) plan.putNote(position, note);
      plan.claim(position, lease);
      plan.isCharged ||= note.deliveries > FREE_DELIVERIES;
      const { id, attempts, isAlone, traceparent = '' } = note;
      const hasCrashedAlone = isLost && former.isAlone;
      result.jobs.push({
        position,
        id,
        attempt: BigInt(attempts),
        isAlone,
        hasCrashedAlone,
        hasValue: false,
        value: EMPTY_BYTES,
        group: '',
        traceparent,
      });
    }
    if (position > cursor) cursor = position;
    handled++;
  }
  if (handled === candidates.length) cursor = searchedTo;
  if (cursor !== head.cursor) plan.putHead({ ...head, cursor });
  if (result.jobs.length > 0 && place !== '') plan.delete(`waiters/${place}`);
  const mayFindMore = isCut || hasCleaned || result.sparedTo !== '' || handled < candidates.length;
  result.isUnfinished = result.jobs.length === 0 && !result.isBlocked && mayFindMore;
  const tickets = result.jobs.filter(({ position }) => isTicket(position));
  const specs = yield* readEach(tickets, ({ position }) => [one(`specs/${homeOf(position)}`, 'values')]);
  for (const [at, job] of tickets.entries()) {
    const { id, group, traceparent = '' } = parseSpec(specs[at]![0]);
    Object.assign(job, { id, group, traceparent });
  }
}

function* countReady(): Reading<number> {
  const [jobs, claims, resting] = yield [span('jobs'), span('claims'), span('resting')];
  return jobs!.count - claims!.count - resting!.count;
}

/**
 * An item that kills its worker takes its neighbours along, so a lost item runs alone before it can become a
 * dead letter. After one loss it does not yet, since that is more often a machine's fault than an item's.
 */
function nextNote(former: Note, isLost: boolean, { maxAttempts }: QueueTake): Note {
  const attempts = former.attempts + 1;
  const crashes = former.crashes + Number(isLost);
  const isAlone = maxAttempts > 0 && crashes > 0 && (crashes > 1 || attempts >= maxAttempts);
  return { ...former, attempts, deliveries: former.deliveries + 1, crashes, isAlone };
}
