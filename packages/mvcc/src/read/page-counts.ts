/**
 * Remembers how many keys remain after a page, so that a paginated list at a fixed revision counts only once.
 * It also keeps the counts of whole ranges in the past, from which those of nearby revisions follow cheaply.
 * Entries are never invalidated, so they may only be made for committed revisions.
 */
import { type ByteRange, compareBytes, copyBytes, equalBytes, successor } from '../bytes.ts';

const MAX_PAGES = 512;
/** Bounds come from clients, so limit the memory that they can occupy. */
const MAX_BYTES = 4 << 20;

/** `left` keys lie between `low` and the end of a list. */
export interface Remainder {
  readonly low: Uint8Array;
  readonly left: number;
}

/** The number of keys that a range had at `revision`. */
export interface KnownCount {
  readonly revision: number;
  readonly left: number;
}

interface Page extends Remainder, KnownCount {
  readonly high: Uint8Array | null;
}

export class PageCounts {
  readonly #pages: Page[] = [];
  #bytes = 0;

  /**
   * The remainder that begins at `low`, or else nearest before it: clients send their pages to the members
   * in turn.
   */
  find(revision: number, low: Uint8Array, high: Uint8Array | null): Remainder | null {
    let nearest: Page | null = null;
    for (let i = this.#pages.length - 1; i >= 0; i--) {
      const page = this.#pages[i]!;
      if (page.revision !== revision || !endsAt(page, high)) continue;
      const order = compareBytes(page.low, low);
      if (order === 0) return page;
      if (order < 0 && (nearest === null || compareBytes(nearest.low, page.low) < 0)) nearest = page;
    }
    return nearest;
  }

  /** The count of exactly this range that is nearest to `revision`, among those from `oldest` on. */
  nearest(revision: number, { low, high }: ByteRange, oldest: number): KnownCount | null {
    let nearest: Page | null = null;
    for (const page of this.#pages) {
      if (page.revision < oldest || !equalBytes(page.low, low) || !endsAt(page, high)) continue;
      if (nearest === null || Math.abs(page.revision - revision) < Math.abs(nearest.revision - revision))
        nearest = page;
    }
    return nearest;
  }

  rememberWhole(revision: number, range: ByteRange, count: number): void {
    if (this.nearest(revision, range, revision)?.revision !== revision)
      this.#add(revision, copyBytes(range.low), range.high, count);
  }

  remember(revision: number, lastKey: Uint8Array, high: Uint8Array | null, left: number): void {
    this.#add(revision, successor(lastKey), high, left);
  }

  #add(revision: number, low: Uint8Array, high: Uint8Array | null, left: number): void {
    const page = { revision, low, high: high === null ? null : copyBytes(high), left };
    this.#pages.push(page);
    this.#bytes += bytesOf(page);
    while (this.#pages.length > MAX_PAGES || this.#bytes > MAX_BYTES)
      this.#bytes -= bytesOf(this.#pages.shift()!);
  }
}

function endsAt(page: Page, high: Uint8Array | null): boolean {
  return high === null || page.high === null ? high === page.high : equalBytes(page.high, high);
}

function bytesOf({ low, high }: Page): number {
  return low.length + (high?.length ?? 0);
}
