/**
 * Bulk loads one bucket's B+tree from sorted elements, keeping one page per level in memory. Each full page
 * is written and becomes an element of the level above.
 *
 *   elements  a b c | d e f | g            pages of three
 *   leaves    [a b c] [d e f] [g]          written as pages 3, 4, 5
 *   branch    [a→3 d→4 g→5]                page 6: the root
 */
import { ELEMENT_BYTES, MAX_COUNT, view } from './format.ts';
import { PageBuilder } from './page-builder.ts';

/** Writes finished pages sequentially. */
export interface PageOutput {
  readonly pageBytes: number;
  /** Whether it ignores the pages' contents. */
  readonly countsOnly?: boolean;
  /** Id that the next page will have. */
  readonly nextId: number;
  /** @param page a whole number of pages; its bytes may be used again afterwards */
  append(page: Uint8Array): void;
}

const NOTHING = new Uint8Array(0);
/** Of every branch, however long its keys: bbolt merges a page that has shrunk with a sibling. */
const MIN_CHILDREN = 2;

export class TreeWriter {
  readonly #output: PageOutput;
  readonly #levels: PageBuilder[];
  /** Every page is encoded here. A buffer for each would make as much garbage as the file is large. */
  #scratch = NOTHING;
  #scratchView = view(NOTHING);

  constructor(output: PageOutput) {
    this.#output = output;
    this.#levels = [new PageBuilder({ isLeaf: true, copiesValues: output.countsOnly !== true })];
  }

  /** Whether all its keys are below `key`. */
  precedes(key: Uint8Array): boolean {
    return this.#levels[0]!.precedes(key);
  }

  /** Copies key and value. @param flags `BUCKET_ELEMENT` or 0 */
  add(key: Uint8Array, value: Uint8Array, flags: number): void {
    this.#add(0, key, value, flags);
  }

  /** Encodes the tree inline if it is one leaf of at most `maxBytes` with no buckets. Otherwise null. */
  inlinePage(maxBytes: number): Uint8Array | null {
    const leaf = this.#levels[0]!;
    if (this.#levels.length > 1 || leaf.bytes > maxBytes) return null;
    for (let index = 0; index < leaf.count; index++) if (leaf.tag(index) !== 0) return null;
    const page = new Uint8Array(leaf.bytes);
    leaf.encode(page, view(page), 0, 0);
    return page;
  }

  /** Writes what is left. @returns the root's page id */
  finish(): number {
    let height = 0;
    while (height < this.#levels.length - 1) this.#promote(height++);
    return this.#write(height);
  }

  #add(height: number, key: Uint8Array, value: Uint8Array, tag: number): void {
    if (height === this.#levels.length)
      this.#levels.push(new PageBuilder({ isLeaf: false, copiesValues: false }));
    const level = this.#levels[height]!;
    const { count } = level;
    const bytes = level.bytes + ELEMENT_BYTES + key.length + value.length;
    const full = bytes > this.#output.pageBytes || count === MAX_COUNT;
    if (full && height === 0 && count > 0) this.#promote(height);
    if (full && height > 0 && count > MIN_CHILDREN) {
      // The next branch may get no element after this one, so it starts with the last child of the full one.
      const last = --level.count;
      this.#promote(height);
      level.add(level.key(last), NOTHING, level.tag(last));
    }
    level.add(key, value, tag);
  }

  /** Writes the page of one level and adds it to the level above. */
  #promote(height: number): void {
    this.#add(height + 1, this.#levels[height]!.key(0), NOTHING, this.#write(height));
  }

  /** Writes the page of one level and empties it. @returns its id */
  #write(height: number): number {
    const level = this.#levels[height]!;
    const { pageBytes, nextId } = this.#output;
    const pages = Math.ceil(level.bytes / pageBytes);
    const bytes = pages * pageBytes;
    if (bytes > this.#scratch.length) {
      this.#scratch = new Uint8Array(bytes);
      this.#scratchView = view(this.#scratch);
    }
    const page = this.#scratch.subarray(0, bytes);
    if (this.#output.countsOnly !== true) level.encode(page, this.#scratchView, nextId, pages - 1);
    this.#output.append(page);
    level.count = 0;
    return nextId;
  }
}
