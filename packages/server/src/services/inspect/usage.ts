/** What the keys under a prefix take up. `member/space.ts` does the sums. */
import { prefix as prefixRange } from '@quorate/client/internal';
import type { Callback, Cancellable, Store } from '@quorate/mvcc';
import type { Init, UsageRequest, UsageResponse } from '@quorate/proto';
import { MAX_NAME_BYTES, SpaceFold } from '../../member/space.ts';
import type { ResponseHeader } from '../header.ts';
import { bounded, separatorOf } from './bounds.ts';

const USUAL_LIMIT = 20;

/** Two lists grow to twice the limit before they are cut. */
export function usageBytes({ limit }: UsageRequest): number {
  return 4 * bounded(limit, USUAL_LIMIT) * MAX_NAME_BYTES;
}

export function readUsage(
  store: Store,
  header: ResponseHeader,
  request: UsageRequest,
  call: Cancellable,
  done: Callback<Init<UsageResponse>>,
): void {
  const { prefix } = request;
  const limit = bounded(request.limit, USUAL_LIMIT);
  store.foldHistory(
    prefixRange(prefix),
    () => new SpaceFold({ prefixLength: prefix.length, separator: separatorOf(request), limit }),
    (error, report) => {
      if (report === null) return done(error, null);
      const { revision, total, ...lists } = report;
      done(null, { header: header.encode(revision), total: { ...total, name: prefix }, ...lists });
    },
    call,
  );
}
