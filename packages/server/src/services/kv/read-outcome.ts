/** Reads a range that is part of a larger answer: a txn's, or a chunk of a stream. */

import type { RangeOperation } from '../../apply/operations.ts';
import { isPage, rangeOptions, rangePageOptions, selectionOptions, shapeRange } from '../../apply/range.ts';
import type { RangeBudget } from '../../apply/range-budget.ts';
import type { RangeOutcome } from '../../apply/results.ts';
import { type ReadContext, unlessGone, whenAdmitted } from '../read-context.ts';
import { admitValue } from './response-throttle.ts';

/**
 * For a stream. Well below the 2 GiB that a message may have, so that a larger chunk is read again in parts.
 */
const MAX_CHUNK_BYTES = 2 ** 30;

type OutcomeDone = (error: Error | null, outcome: RangeOutcome | null) => void;

export function readOutcome(
  context: ReadContext,
  range: RangeOperation,
  budget: RangeBudget | null,
  done: OutcomeDone,
): void {
  if (range.rangeEnd.length === 0) readNow(context, range, budget, done);
  else whenAdmitted(context, done, () => readNow(context, range, budget, done));
}

function readNow(
  context: ReadContext,
  range: RangeOperation,
  budget: RangeBudget | null,
  done: OutcomeDone,
): void {
  const { member, throttle, call } = context;
  const { store, limits } = member;
  const maxBytes = budget?.leftBytes ?? Math.min(limits.maxCallBytes, MAX_CHUNK_BYTES);
  if (isPage(range)) {
    store.rangePage(
      rangePageOptions(range, maxBytes, throttle),
      (error, page) => {
        if (page === null) return done(error, null);
        budget?.chargePage(page);
        const { count, revision } = page;
        done(null, { kind: 'range', records: [], page, count, more: count > page.records, revision });
      },
      call,
    );
    return;
  }
  const selection = budget && selectionOptions(range, maxBytes, throttle);
  if (selection !== null) {
    store.select(
      selection,
      (error, page) => {
        if (page === null) return done(error, null);
        budget?.chargeSelection(page);
        const { count, more, revision } = page;
        done(null, { kind: 'range', records: [], page, count, more, revision });
      },
      call,
    );
  } else {
    store.range(
      rangeOptions(range, maxBytes, throttle),
      (error, result) => {
        if (result === null) return done(error, null);
        const readAgain = () => unlessGone(context, done, () => readNow(context, range, budget, done));
        if (!admitValue(context, range, result, readAgain)) return;
        budget?.charge(result);
        done(null, shapeRange(range, result));
      },
      call,
    );
  }
}
