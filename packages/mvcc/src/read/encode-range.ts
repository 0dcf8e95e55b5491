/** Builds a range cache entry from the store. */
import type { EncodedRange } from '../range-cache/encoded-range.ts';
import { MAX_ENTRY_BYTES, toEntry } from '../range-cache/entries.ts';
import { PageBuilder } from '../range-cache/page-builder.ts';
import { LIVE_ONLY } from './heads.ts';
import type { ReadView } from './view.ts';

/** Bounds the work, since a span may hold any number of deleted keys. */
const MAX_VISITED = 2_048;

/**
 * Encodes current records of `[from, to)`, until `isEnough` holds for their number. `end` is where it
 * stopped, if before `to`. They are the same at every readable revision from `since` on.
 * @param isForPast whether to find the lowest `since`, for which deleted keys have to be visited too
 */
export function encodeRange(
  view: ReadView,
  from: Uint8Array,
  to: Uint8Array | null,
  isEnough: (keys: number) => boolean,
  isForPast = false,
): { encoded: EncodedRange; end: Uint8Array | null; since: number } {
  const page = new PageBuilder(view.rangeCache.pool);
  const take = page.record.bind(page);
  let count = 0;
  let since = isForPast ? 0 : view.revision;
  let visited = 0;
  const end = view.heads.walk(from, to, isForPast ? 0 : LIVE_ONLY, (head) => {
    if (isEnough(count) || page.bytes >= MAX_ENTRY_BYTES || ++visited > MAX_VISITED) return false;
    since = Math.max(since, head.main);
    if (view.peekVersion(head, view.revision, take)) count++;
    return true;
  });
  return { encoded: toEntry(page), end, since };
}
