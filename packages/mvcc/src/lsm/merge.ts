/**
 * A k-way merge that reuses common prefixes (Ng and Kakehi, "Merging String Sequences by Longest Common
 * Prefixes", 2008).
 *
 * The cursors wait in a sorted list, each with the length of the prefix that it shares with the one before.
 * Of two keys above a third, the one that shares more with it is the smaller. So most comparisons read no key
 * at all, however long the keys are.
 */
import { isEmptyRange } from '../bytes.ts';
import { Entry } from './block.ts';
import type { RowReader } from './rows.ts';

/** Entries in key order. */
export interface MergeSource {
  /** The current entry. Its `shared` refers to the previous one, or at first to the key of `seek`. */
  readonly cursor: Entry;
  /** Starts in front of the first key that is at least `key`. */
  seek(reader: RowReader, key: Uint8Array): void;
  /** Returns false at the end. */
  next(reader: RowReader): boolean;
}

interface Link {
  /** Null for the upper bound, which waits in the list like a key. */
  readonly source: MergeSource | null;
  readonly entry: Entry;
  readonly tree: number;
  /** The order among equal keys. */
  readonly rank: number;
  shared: number;
  next: Link | null;
}

/** Merges never overlap, so they share their upper bound. */
const bound = new Entry();

/**
 * Visits each key in `[low, high)` once, until `visit` returns false. In a tree, the newest entry counts, and
 * its `delta` becomes the sum over all. The first tree where that entry is present wins. If there is none,
 * `visit` gets a deletion marker.
 * @param trees the sources of each, newest first
 */
export function mergeTrees(
  reader: RowReader,
  trees: readonly (readonly MergeSource[])[],
  low: Uint8Array,
  high: Uint8Array | null,
  visit: (entry: Entry) => boolean,
): void {
  if (isEmptyRange(low, high)) return;
  let first = high === null ? null : boundLink(low, high);
  let rank = 0;
  for (const [tree, sources] of trees.entries()) {
    for (const source of sources) {
      source.seek(reader, low);
      if (source.next(reader)) first = insert(first, newLink(source, tree, rank++));
    }
  }
  while (first !== null && first.source !== null) {
    let winner: Link = first;
    let rest = first.next;
    for (; rest !== null && rest.shared === rest.entry.keyLength; rest = rest.next) {
      if (rest.tree === winner.tree) winner.entry.delta += rest.entry.delta;
      else if (!winner.entry.present) winner = rest;
    }
    if (!visit(winner.entry)) return;
    first = advance(reader, first, rest);
  }
}

function newLink(source: MergeSource | null, tree: number, rank: number): Link {
  const entry = source?.cursor ?? bound;
  return { source, entry, tree, rank, shared: entry.shared, next: null };
}

function boundLink(low: Uint8Array, high: Uint8Array): Link {
  bound.setKey(low);
  bound.stepTo(high, 0, high.length, 0);
  return newLink(null, -1, -1);
}

/** Moves on the sources from `first` up to `rest`. Returns the new start of the list. */
function advance(reader: RowReader, first: Link, rest: Link | null): Link | null {
  let list = rest;
  for (let link: Link | null = first; link !== null && link !== rest;) {
    const next: Link | null = link.next;
    if (link.source!.next(reader)) list = insert(list, link);
    link = next;
  }
  return list;
}

/** The prefixes of `first` and of the link's entry must refer to the same key. Returns the new start. */
function insert(first: Link | null, link: Link): Link {
  const { entry } = link;
  let { shared } = entry;
  let before: Link | null = null;
  let after = first;
  for (; after !== null && shared <= after.shared; before = after, after = after.next) {
    if (shared < after.shared) continue;
    const common = entry.sharedWith(after.entry, shared);
    if ((entry.compareAt(after.entry, common) || link.rank - after.rank) < 0) {
      after.shared = common;
      break;
    }
    shared = common;
  }
  link.shared = shared;
  link.next = after;
  if (before === null) return link;
  before.next = link;
  return first!;
}
