/** Reads a range that is part of a larger answer: a txn's, or a chunk of a stream. */

import type { RangeOperation } from '../../apply/operations.ts';
import { isPage, rangeOptions, rangePageOptions, shapeRange } from '../../apply/range.ts';
import type { RangeBudget } from '../../apply/range-budget.ts';
import type { RangeOutcome } from '../../apply/results.ts';
import { type Cancellable, DomainError } from '../../errors.ts';
import type { Member } from '../../member/member.ts';
import type { ScanQueue } from './scan-queue.ts';

export interface ReadContext {
  readonly member: Pick<Member, 'store' | 'ended'>;
  readonly scans: ScanQueue;
  readonly call: Cancellable;
}

/** Runs `read` when it is its turn, unless the caller has gone or the member has ended by then. */
export function whenAdmitted(
  { member, scans, call }: ReadContext,
  fail: (error: Error, result: null) => void,
  read: () => void,
): void {
  scans.run(() => {
    if (call.cancelled) fail(new DomainError('REQUEST_CANCELED'), null);
    else if (member.ended) fail(new DomainError('SERVER_STOPPED'), null);
    else read();
  });
}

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
  { member: { store }, call }: ReadContext,
  range: RangeOperation,
  budget: RangeBudget | null,
  done: OutcomeDone,
): void {
  if (isPage(range)) {
    store.rangePage(
      rangePageOptions(range),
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
      rangeOptions(range),
      (error, result) => {
        if (result === null) return done(error, null);
        budget?.charge(result);
        done(null, shapeRange(range, result));
      },
      call,
    );
  }
}
