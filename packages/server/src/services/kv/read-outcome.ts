/** Reads a range that is part of a larger answer: a txn's, or a chunk of a stream. */
import type { Store } from '@quorate/mvcc';
import type { RangeOperation } from '../../apply/operations.ts';
import { isPage, rangeOptions, rangePageOptions, shapeRange } from '../../apply/range.ts';
import type { RangeBudget } from '../../apply/range-budget.ts';
import type { RangeOutcome } from '../../apply/results.ts';

export function readOutcome(
  store: Store,
  range: RangeOperation,
  budget: RangeBudget | null,
  done: (error: Error | null, outcome: RangeOutcome | null) => void,
): void {
  if (isPage(range)) {
    store.rangePage(rangePageOptions(range), (error, page) => {
      if (page === null) return done(error, null);
      budget?.chargePage(page);
      const { count, revision } = page;
      done(null, { kind: 'range', records: [], page, count, more: count > page.records, revision });
    });
  } else {
    store.range(rangeOptions(range), (error, result) => {
      if (result === null) return done(error, null);
      budget?.charge(result);
      done(null, shapeRange(range, result));
    });
  }
}
