/**
 * An unordered collection that short-lived values pass through, and that holds on to none of them afterwards.
 * The discarded tables of a long-lived `Set` would keep them until a full garbage collection.
 */
export class SlotList<T extends object> {
  readonly #slots: (T | null)[] = [];
  readonly #free: number[] = [];

  /** @returns a function that removes the value; further calls of it do nothing */
  add(value: T): () => void {
    let slot = this.#free.pop() ?? this.#slots.length;
    this.#slots[slot] = value;
    return () => {
      if (slot < 0) return;
      this.#slots[slot] = null;
      this.#free.push(slot);
      slot = -1;
    };
  }

  /** A copy, so the list may change while it is visited. */
  values(): T[] {
    return this.#slots.filter((value) => value !== null);
  }
}
