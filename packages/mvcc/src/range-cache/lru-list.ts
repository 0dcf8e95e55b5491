/**
 * Items roughly in order of use, by the second-chance algorithm. A use only sets a flag: moving the item in
 * the list would touch its neighbours, which the processor rarely has in its cache.
 */

export interface LruLinks<Item> {
  older: Item | null;
  newer: Item | null;
  /** To be set at each use. */
  isReferenced: boolean;
}

export class LruList<Item extends LruLinks<Item>> {
  #oldest: Item | null = null;
  #newest: Item | null = null;
  #size = 0;

  /** The item to evict next. Older ones that were referenced become the newest. */
  findVictim(): Item | null {
    for (let item = this.#oldest; item?.isReferenced; item = this.#oldest) {
      this.delete(item);
      this.add(item);
    }
    return this.#oldest;
  }

  get size(): number {
    return this.#size;
  }

  /** Adds an item that is not in the list as the newest. */
  add(item: Item): void {
    item.isReferenced = false;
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
