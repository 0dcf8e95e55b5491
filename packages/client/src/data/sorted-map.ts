/**
 * A map in key order whose iterators are snapshots. It is a B+ tree of two levels with copy on write, so a
 * change copies one leaf, and an iterator begins at once however large the map is.
 */

const MAX_LEAF_SIZE = 256;

interface Leaf<Item> {
  readonly keys: readonly string[];
  readonly items: readonly Item[];
}

export class SortedMap<Item> {
  /** None is empty. */
  #leaves: Leaf<Item>[] = [];
  /** Whether an iterator may still use `leaves`. */
  #isShared = false;

  /** Sets a key, or deletes it if `item` is undefined. */
  set(key: string, item: Item | undefined): void {
    if (this.#isShared) this.#leaves = this.#leaves.slice();
    this.#isShared = false;
    const leaves = this.#leaves;
    const place = Math.max(0, countWhile(leaves, ({ keys }) => keys[0]! <= key) - 1);
    const old = leaves[place] ?? { keys: [], items: [] };
    const at = countWhile(old.keys, (other) => other < key);
    const replaced = old.keys[at] === key ? 1 : 0;
    const keys = old.keys.toSpliced(at, replaced, ...(item === undefined ? [] : [key]));
    const items = old.items.toSpliced(at, replaced, ...(item === undefined ? [] : [item]));
    if (keys.length === 0) leaves.splice(place, 1);
    else leaves[place] = { keys, items };
    if (keys.length <= MAX_LEAF_SIZE) return;
    const half = MAX_LEAF_SIZE / 2;
    leaves.splice(place + 1, 0, { keys: keys.splice(half), items: items.splice(half) });
  }

  /** The items as they are now, each passed through `read`. Later changes do not show. */
  values<Result>(read: (item: Item) => Result): IterableIterator<Result> {
    this.#isShared = true;
    return new Cursor(this.#leaves, read);
  }
}

/** Not a generator, which takes several times as long for each item. */
class Cursor<Item, Result> implements IterableIterator<Result> {
  readonly #leaves: readonly Leaf<Item>[];
  readonly #read: (item: Item) => Result;
  #items: readonly Item[] = [];
  #nextLeaf = 0;
  #nextItem = 0;

  constructor(leaves: readonly Leaf<Item>[], read: (item: Item) => Result) {
    this.#leaves = leaves;
    this.#read = read;
  }

  next(): IteratorResult<Result> {
    if (this.#nextItem === this.#items.length) {
      if (this.#nextLeaf === this.#leaves.length) return { done: true, value: undefined };
      this.#items = this.#leaves[this.#nextLeaf++]!.items;
      this.#nextItem = 0;
    }
    return { done: false, value: this.#read(this.#items[this.#nextItem++]!) };
  }

  [Symbol.iterator](): this {
    return this;
  }
}

/** How many elements at the start of `sorted` pass the test, by binary search. */
function countWhile<T>(sorted: readonly T[], passes: (element: T) => boolean): number {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (passes(sorted[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
