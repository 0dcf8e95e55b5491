/** Decides which writes carry a limit for their answer into the log (`../../apply/answer-limit.ts`). */

import { MAX_SORTED_LIMIT } from '../../apply/answer-limit.ts';
import type { DeleteRangeOperation, RangeOperation, TxnOperation, TxnStep } from '../../apply/operations.ts';
import { COPIES_OF_RECORDS } from '../../apply/range.ts';
import type { ServedMember } from '../../member/views.ts';
import { rangeOfKey } from './requests.ts';

/** It leaves room for the rest of a response in the 2 GiB that a message may have. */
const MAX_ANSWER_BYTES = 2_000_000_000;
/** So many ranges of several keys need no bound on their work. */
const MAX_UNMEASURED_SCANS = 4;

/**
 * Most writes can be seen to have a small answer, and are returned as they are: no member has to measure
 * them.
 */
export function withAnswerLimit<Write extends DeleteRangeOperation | TxnOperation>(
  member: Pick<ServedMember, 'limits'>,
  write: Write,
): Write {
  const { maxCallBytes, maxRequestBytes } = member.limits;
  const maxAnswerBytes = Math.min(Math.floor(maxCallBytes / COPIES_OF_RECORDS), MAX_ANSWER_BYTES);
  let records = 0;
  let scans = 0;
  for (const read of readsOf(write, [])) {
    records += maxRecordsOf(read);
    if (read.rangeEnd.length > 0) scans++;
  }
  if (scans <= MAX_UNMEASURED_SCANS && records * maxRequestBytes <= maxAnswerBytes) return write;
  return { ...write, maxAnswerBytes };
}

/** The ranges and previous values of all branches. */
export function readsOf(step: TxnStep, found: RangeOperation[]): RangeOperation[] {
  if (step.kind === 'txn') {
    for (const nested of step.success) readsOf(nested, found);
    for (const nested of step.failure) readsOf(nested, found);
  } else if (step.kind === 'range') found.push(step);
  else if (step.kind === 'put' && step.prevKv) found.push(rangeOfKey(step.key));
  else if (step.kind === 'delete-range' && step.prevKv)
    found.push({ ...rangeOfKey(step.key), rangeEnd: step.rangeEnd });
  return found;
}

function maxRecordsOf({ rangeEnd, limit, countOnly }: RangeOperation): number {
  if (countOnly) return 0;
  if (rangeEnd.length === 0) return 1;
  return limit > 0 && limit <= MAX_SORTED_LIMIT ? limit : Number.POSITIVE_INFINITY;
}
