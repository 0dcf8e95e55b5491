interface Link<T> {
  readonly value: T;
  previous: Link<T> | null;
  next: Link<T> | null;
  isRemoved: boolean;
}

/**
 * A long-lived collection of short-lived things, such as open streams, in the order of their addition.
 *
 * A `Set` replaces its table every few deletions, and each discarded table points to the next. Once one of
 * them is in V8's old generation, all that passes through the set survives until a full collection.
 */
export class LinkedList<T> implements Iterable<T> {
  #last: Link<T> | null = null;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** @returns a function that removes the value, and may be called more than once */
  add(value: T): () => void {
    const link: Link<T> = { value, previous: this.#last, next: null, isRemoved: false };
    if (this.#last !== null) this.#last.next = link;
    this.#last = link;
    this.#size++;
    return () => this.#remove(link);
  }

  #remove(link: Link<T>): void {
    if (link.isRemoved) return;
    const { previous, next } = link;
    if (previous !== null) previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    // A dead link in the old generation would keep its neighbours alive.
    link.previous = link.next = null;
    link.isRemoved = true;
    this.#size--;
  }

  /** The list may change meanwhile. Values that are then removed or added are left out. */
  *[Symbol.iterator](): Iterator<T> {
    const links: Link<T>[] = [];
    for (let link = this.#last; link !== null; link = link.previous) links.push(link);
    for (const link of links.reverse()) if (!link.isRemoved) yield link.value;
  }
}
