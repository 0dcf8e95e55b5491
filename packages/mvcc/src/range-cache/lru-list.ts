/**
 * Items in order of use, as a doubly linked list. Unlike deleting from a `Set` and adding again, moving an
 * item allocates nothing.
 */

export interface LruLinks<Item> {
  older: Item | null;
  newer: Item | null;
}

export class LruList<Item extends LruLinks<Item>> {
  #oldest: Item | null = null;
  #newest: Item | null = null;
  #size = 0;

  get oldest(): Item | null {
    return this.#oldest;
  }

  get size(): number {
    return this.#size;
  }

  /** Adds an item that is not in the list as the newest. */
  add(item: Item): void {
    item.older = this.#newest;
    if (this.#newest === null) this.#oldest = item;
    else this.#newest.newer = item;
    this.#newest = item;
    this.#size++;
  }

  /** @param item must be in the list */
  delete(item: Item): void {
    if (item.older === null) this.#oldest = item.newer;
    else item.older.newer = item.newer;
    if (item.newer === null) this.#newest = item.older;
    else item.newer.older = item.older;
    item.older = null;
    item.newer = null;
    this.#size--;
  }
}
