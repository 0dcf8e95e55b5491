/**
 * Jump pointers find an old version of a key in O(log versions).
 *
 * Each record points to its predecessor and to one record further back, chosen by its depth in the chain.
 * Every eighth record is an *anchor*. The others jump to the last anchor, which the key's head knows, so
 * writing them reads no old record. Anchors jump among themselves by skew-binary numbers (Myers, "An
 * applicative random-access stack", 1983):
 *
 *   anchor  0   1   2   3   4   5   6   7   8
 *   jump    -   0   1   0   3   4   3   0   7
 *
 * A new anchor jumps to the last one, unless the next two jumps from there have equal length, in which case
 * it skips both. A search takes the jump unless it overshoots. It is correct for any jumps that lead
 * backwards, so their choice is not part of the data format.
 */

export const ANCHOR_SPACING = 8;

/** Depth that the record at `depth` (at least 1) jumps to. */
export function jumpDepth(depth: number): number {
  const offset = depth % ANCHOR_SPACING;
  return offset > 0 ? depth - offset : ANCHOR_SPACING * skewBinaryJump(depth / ANCHOR_SPACING);
}

function skewBinaryJump(depth: number): number {
  // Peel the skew-binary digits of the predecessor's depth: weights 2^k - 1, only the lowest may occur twice.
  let rest = depth - 1;
  if (rest === 0) return 0;
  let first = 0;
  let second = 0;
  while (rest > 0) {
    const weight = largestWeight(rest);
    rest -= weight;
    second = first;
    first = weight;
  }
  // `first` is the lowest digit. Two equal ones merge with the new record.
  return first === second ? depth - 1 - first - second : depth - 1;
}

/** Largest 2^k - 1 that is not above `value` (at least 1). */
function largestWeight(value: number): number {
  return 0x7fff_ffff >>> Math.clz32(value + 1);
}
