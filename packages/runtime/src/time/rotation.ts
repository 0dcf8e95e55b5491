/** A queue that serves its owners in rotation, and the items of each owner in their order of arrival. */
export class Rotation<Item> {
  size = 0;
  readonly #items = new Map<unknown, Item[]>();
  /** The owners that have items, beginning with the one that is served next. */
  readonly #owners: unknown[] = [];

  push(item: Item, owner: unknown): void {
    this.size++;
    const items = this.#items.get(owner);
    if (items !== undefined) items.push(item);
    else {
      this.#items.set(owner, [item]);
      this.#owners.push(owner);
    }
  }

  /** Takes the next item out. The queue must not be empty. */
  shift(): Item {
    this.size--;
    const owner = this.#owners.shift();
    const items = this.#items.get(owner)!;
    if (items.length > 1) this.#owners.push(owner);
    else this.#items.delete(owner);
    return items.shift()!;
  }
}
