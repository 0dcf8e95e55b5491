/**
 * Sorts a few hundred entries with few key accesses.
 *
 * The five bytes after the common prefix (`keyWord`) and the entry's position are packed into one number, and
 * the numbers are sorted natively. Ties are sorted recursively by the following bytes.
 */
import { type KeyArena, WORD_BYTES } from './key-arena.ts';

/** Maximum entries per sort, a power of two. 257^5 times this must be a safe integer. */
export const MAX_SORTED = 512;
/** Up to this many entries use insertion sort. */
const FEW = 8;

/** Scratch space. Recursion can share it, since ties are sorted after it has been read. */
const numbers = new Float64Array(MAX_SORTED);
const sources = new Int32Array(MAX_SORTED);

/** Sorts the first `count` of `entries`, whose keys share at least their first `from` bytes. */
export function sortKeys(keys: KeyArena, entries: Int32Array, count: number, from: number): void {
  sortRange(keys, entries, 0, count, from > 0 ? from : commonPrefix(keys, entries, 0, count, 0));
}

/** Length of the prefix common to the keys of `entries[start, end)`, known to be at least `from`. */
function commonPrefix(keys: KeyArena, entries: Int32Array, start: number, end: number, from: number) {
  const first = keys.key(entries[start]!);
  let common = first.length;
  for (let i = start + 1; i < end && common > from; i++)
    common = keys.commonPrefix(entries[i]!, first, from, common);
  return common;
}

function sortRange(keys: KeyArena, entries: Int32Array, start: number, end: number, from: number): void {
  const count = end - start;
  if (count <= FEW) {
    insertionSort(keys, entries, start, end, from);
    return;
  }
  for (let i = 0; i < count; i++) {
    const entry = entries[start + i]!;
    sources[i] = entry;
    numbers[i] = keys.word(entry, from) * MAX_SORTED + i;
  }
  numbers.subarray(0, count).sort();
  for (let i = 0; i < count; i++) entries[start + i] = sources[numbers[i]! & (MAX_SORTED - 1)]!;

  let tie = start;
  let word = keys.word(entries[start]!, from);
  for (let i = start + 1; i <= end; i++) {
    const next = i === end ? -1 : keys.word(entries[i]!, from);
    if (next === word) continue;
    if (i - tie > 1) sortRange(keys, entries, tie, i, commonPrefix(keys, entries, tie, i, from + WORD_BYTES));
    tie = i;
    word = next;
  }
}

function insertionSort(keys: KeyArena, entries: Int32Array, start: number, end: number, from: number): void {
  for (let i = start + 1; i < end; i++) {
    const entry = entries[i]!;
    const key = keys.key(entry);
    let at = i;
    for (; at > start && keys.compareFrom(entries[at - 1]!, key, from) > 0; at--)
      entries[at] = entries[at - 1]!;
    entries[at] = entry;
  }
}
