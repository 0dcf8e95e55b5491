/**
 * Remembers how many keys remain after a page, so that a paginated list at a fixed revision counts only once.
 * Entries are never invalidated, so they may only be made for committed revisions.
 */
import { compareBytes, copyBytes, equalBytes, successor } from '../bytes.ts';

const MAX_PAGES = 512;
/** Bounds come from clients, so limit the memory that they can occupy. */
const MAX_BYTES = 4 << 20;

/** `left` keys lie between `low` and the end of a list. */
export interface Remainder {
  readonly low: Uint8Array;
  readonly left: number;
}

interface Page extends Remainder {
  readonly revision: number;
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

  remember(revision: number, lastKey: Uint8Array, high: Uint8Array | null, left: number): void {
    const page = { revision, low: successor(lastKey), high: high === null ? null : copyBytes(high), left };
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
