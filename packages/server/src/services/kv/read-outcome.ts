/** Reads a range that is part of a larger answer: a txn's, or a chunk of a stream. */

import type { RangeOperation } from '../../apply/operations.ts';
import { isPage, rangeOptions, rangePageOptions, shapeRange, shapeRangeInSteps } from '../../apply/range.ts';
import type { RangeBudget } from '../../apply/range-budget.ts';
import type { RangeOutcome } from '../../apply/results.ts';
import { type AnsweredCall, type Answers, NO_ROOM, type Room } from '../answers.ts';
import { ownerOf } from '../auth/authorized-call.ts';
import { type ReadContext, whenAdmitted } from '../read-context.ts';

/**
 * For a stream. Well below the 2 GiB that a message may have, so that a larger chunk is read again in parts.
 */
const MAX_CHUNK_BYTES = 2 ** 30;

type OutcomeDone = (error: Error | null, outcome: RangeOutcome | null) => void;

export interface AnswerContext extends ReadContext {
  readonly answers: Answers;
  readonly call: AnsweredCall;
  /** It holds the whole answer, of which `budget` has the earlier ranges. */
  readonly room: Room;
}

/** Fails with `NO_ROOM` if the whole answer has to wait. */
export function readOutcome(
  context: AnswerContext,
  range: RangeOperation,
  budget: RangeBudget | null,
  done: OutcomeDone,
): void {
  if (range.rangeEnd.length === 0) readNow(context, range, budget, done);
  else whenAdmitted(context, done, () => readNow(context, range, budget, done));
}

function readNow(
  context: AnswerContext,
  range: RangeOperation,
  budget: RangeBudget | null,
  done: OutcomeDone,
): void {
  const { member, answers, room, scans, call } = context;
  const { store, limits } = member;
  const maxBytes = budget?.leftBytes ?? Math.min(limits.maxCallBytes, MAX_CHUNK_BYTES);
  const earlierBytes = budget?.heldBytes ?? 0;
  const growth = {
    onLarge: (bytes: number) => room.onLarge(earlierBytes + bytes),
    defersOnLarge: answers.isClear(call),
  };
  if (isPage(range)) {
    store.rangePage(
      rangePageOptions(range, maxBytes, growth),
      (error, page) => {
        if (page === null) return done(error, null);
        budget?.chargePage(page);
        const { count, revision } = page;
        done(null, { kind: 'range', records: [], page, count, more: count > page.records, revision });
      },
      call,
    );
  } else {
    store.range(
      rangeOptions(range, maxBytes, growth),
      (error, result) => {
        if (result === null) return done(error, null);
        if (
          range.rangeEnd.length === 0 &&
          !room.claim(earlierBytes + (result.records[0]?.encoded.length ?? 0))
        ) {
          result.records[0]?.release?.();
          return done(NO_ROOM, null);
        }
        budget?.charge(result);
        // Many records may take long to sort.
        if (result.records.length > 1)
          scans.run(shapeRangeInSteps(range, result), done, undefined, ownerOf(call));
        else done(null, shapeRange(range, result));
      },
      call,
    );
  }
}
