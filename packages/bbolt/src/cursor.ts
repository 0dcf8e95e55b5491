/**
 * Iterates over a bucket in key order, using a stack of (page, index).
 *
 * Each page's keys must lie between its parent's, so even a corrupt file cannot cause a loop. Pages could
 * still share overflow pages, so iteration also fails once it has read more bytes than the file has.
 */
import { damaged } from './errors.ts';
import { MAX_DEPTH } from './format.ts';
import type { Page } from './page.ts';
import type { Pages } from './page-store.ts';

interface Level {
  readonly page: Page;
  index: number;
  /** Exclusive upper bound on this page's keys, or null. */
  readonly high: Uint8Array | null;
}

export class BoltCursor {
  readonly #pages: Pages;
  readonly #root: Page;
  readonly #stack: Level[] = [];
  /** Bytes of all pages entered since the walk began. */
  #walkedBytes = 0;

  /** Get cursors from `BoltBucket.cursor`. */
  constructor(pages: Pages, root: Page) {
    this.#pages = pages;
    this.#root = root;
  }

  /** Moves to the first element. @returns whether there is one @throws BoltError on a damaged page */
  first(): boolean {
    return this.#start(() => 0);
  }

  /**
   * Moves to the first element whose key is not below `key`.
   * @returns whether there is one
   * @throws BoltError
   */
  seek(key: Uint8Array): boolean {
    return this.#start((page) => {
      const at = page.lowerBound(key);
      if (page.isLeaf) return at;
      // The child that may hold `key` is the last one that begins at or before it.
      return at < page.count && page.compareKey(at, key) === 0 ? at : Math.max(0, at - 1);
    });
  }

  /** @returns whether there is a further element @throws BoltError */
  next(): boolean {
    const leaf = this.#stack.at(-1);
    if (leaf === undefined) return false;
    leaf.index++;
    return this.#advanceToElement();
  }

  /** The current key, as a view into its page. */
  get key(): Uint8Array {
    const { page, index } = this.#leaf();
    return page.key(index);
  }

  /** The current value. For a bucket this is its header, followed by its page if it is inline. */
  get value(): Uint8Array {
    const { page, index } = this.#leaf();
    return page.value(index);
  }

  get isBucket(): boolean {
    const { page, index } = this.#leaf();
    return page.isBucket(index);
  }

  /** The current page, for error messages; 0 for an inline page. */
  get pageId(): number {
    return this.#leaf().page.id;
  }

  #start(choose: (page: Page) => number): boolean {
    this.#stack.length = 0;
    this.#walkedBytes = 0;
    this.#push(this.#root, null, null, choose);
    this.#descend(choose);
    return this.#advanceToElement();
  }

  #leaf(): Level {
    const leaf = this.#stack.at(-1);
    if (leaf === undefined) throw new RangeError('the cursor is at no element');
    return leaf;
  }

  /** Moves past exhausted pages to the next element. Returns false at the end. */
  #advanceToElement(): boolean {
    for (;;) {
      const top = this.#stack.at(-1);
      if (top === undefined) return false;
      if (top.index < top.page.count) {
        if (top.page.isLeaf) return true;
        this.#descend(() => 0);
        continue;
      }
      this.#stack.pop();
      const parent = this.#stack.at(-1);
      if (parent !== undefined) parent.index++;
    }
  }

  /** Descends to a leaf. `choose` picks the index in each page. */
  #descend(choose: (page: Page) => number): void {
    for (let top = this.#stack.at(-1)!; !top.page.isLeaf; top = this.#stack.at(-1)!) {
      const { page, index } = top;
      const high = index + 1 < page.count ? page.key(index + 1) : top.high;
      this.#push(this.#pages.page(page.child(index)!), page.key(index), high, choose);
    }
  }

  #push(page: Page, low: Uint8Array | null, high: Uint8Array | null, choose: (page: Page) => number): void {
    if (this.#stack.length >= MAX_DEPTH) throw damaged(page.id, `the tree is deeper than ${MAX_DEPTH} pages`);
    this.#walkedBytes += page.bytes.length;
    if (this.#walkedBytes > this.#pages.meta.highWater * this.#pages.meta.pageBytes)
      throw damaged(page.id, 'the pages up to it overlap: they are larger than the file');
    if (low !== null && page.count === 0) throw damaged(page.id, 'an empty leaf inside a tree');
    if (low !== null && page.compareKey(0, low) < 0)
      throw damaged(page.id, 'its first key is below the one that leads to it');
    if (high !== null && page.compareKey(page.count - 1, high) >= 0)
      throw damaged(page.id, 'its last key is not below the next page of its parent');
    this.#stack.push({ page, index: choose(page), high });
  }
}
