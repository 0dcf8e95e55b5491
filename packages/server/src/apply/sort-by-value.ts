/**
 * Sorts by value with abbreviated keys: a number made of the first bytes in which the values differ decides
 * most comparisons. Comparing the values themselves is a call into Node and two cache misses.
 */
import { commonPrefixLength, inBatches, type KeyRecord, type Steps, sortInSteps } from '@quorate/mvcc';

/** The most that a double holds exactly. */
const ABBREVIATION_BYTES = 6;
/** Bounds the work for each value. */
const MAX_SKIPPED_BYTES = 256;

/** The sort is stable. @param sign -1 for descending order */
export function* sortByValue<Item extends Pick<KeyRecord, 'value'>>(
  items: readonly Item[],
  sign: 1 | -1,
): Steps<Item[]> {
  const first = items[0]?.value;
  if (first === undefined) return [];
  let sharedBytes = MAX_SKIPPED_BYTES;
  const rows = yield* inBatches(items, (batch) =>
    batch.map((item) => {
      // A record decodes its value anew each time.
      const { value } = item;
      sharedBytes = commonPrefixLength(first, value, sharedBytes);
      return { item, value };
    }),
  );
  const keyed = yield* inBatches(rows, (batch) =>
    batch.map(({ item, value }) => ({ item, value, key: abbreviate(value, sharedBytes) })),
  );
  const sorted = yield* sortInSteps(
    keyed,
    (a, b) => sign * (a.key - b.key || Buffer.compare(a.value, b.value)),
  );
  return sorted.map(({ item }) => item);
}

/** A short value is padded with zeros, which can make a tie but never the wrong order. */
function abbreviate(value: Uint8Array, start: number): number {
  let key = 0;
  for (let at = start; at < start + ABBREVIATION_BYTES; at++) key = 256 * key + (value[at] ?? 0);
  return key;
}
