/**
 * Bulk loads one bucket's B+tree from sorted elements, keeping one page per level in memory. Each full page
 * is written and becomes an element of the level above.
 *
 *   elements  a b c | d e f | g            pages of three
 *   leaves    [a b c] [d e f] [g]          written as pages 3, 4, 5
 *   branch    [a→3 d→4 g→5]                page 6: the root
 */
import { ELEMENT_BYTES, MAX_COUNT, PAGE_HEADER_BYTES, PageFlag, view, writeUint64 } from './format.ts';

/** Writes finished pages sequentially. */
export interface PageOutput {
  readonly pageBytes: number;
  /** Id that the next page will have. */
  readonly nextId: number;
  /** @param page a whole number of pages; its bytes may be used again afterwards */
  append(page: Uint8Array): void;
}

interface Element {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The flags of a leaf element, or the child page id of a branch element. */
  readonly tag: number;
}

interface Level {
  elements: Element[];
  /** Size of the elements, without the page header. */
  bytes: number;
}

const NOTHING = new Uint8Array(0);
/** Of every branch, however long its keys: bbolt merges a page that has shrunk with a sibling. */
const MIN_CHILDREN = 2;

export class TreeWriter {
  readonly #output: PageOutput;
  readonly #levels: Level[] = [{ elements: [], bytes: 0 }];
  /** Every page is encoded here. A buffer for each would make as much garbage as the file is large. */
  #scratch = NOTHING;

  constructor(output: PageOutput) {
    this.#output = output;
  }

  /** @param flags `BUCKET_ELEMENT` or 0. Key and value must not change until their page is written. */
  add(key: Uint8Array, value: Uint8Array, flags: number): void {
    this.#add(0, { key, value, tag: flags });
  }

  /** Encodes the tree inline if it is one leaf of at most `maxBytes` with no buckets. Otherwise null. */
  inlinePage(maxBytes: number): Uint8Array | null {
    const [leaf] = this.#levels as [Level];
    const bytes = PAGE_HEADER_BYTES + leaf.bytes;
    const plain = this.#levels.length === 1 && leaf.elements.every(({ tag }) => tag === 0);
    return plain && bytes <= maxBytes ? encodePage(0, leaf, PageFlag.leaf, new Uint8Array(bytes), 1) : null;
  }

  /** Writes what is left. @returns the root's page id */
  finish(): number {
    let height = 0;
    while (height < this.#levels.length - 1) this.#promote(height++);
    return this.#write(height);
  }

  #add(height: number, element: Element): void {
    if (height === this.#levels.length) this.#levels.push({ elements: [], bytes: 0 });
    const level = this.#levels[height]!;
    const { length } = level.elements;
    const bytes = PAGE_HEADER_BYTES + level.bytes + sizeOf(element);
    const full = bytes > this.#output.pageBytes || length === MAX_COUNT;
    if (full && height === 0 && length > 0) this.#promote(height);
    if (full && height > 0 && length > MIN_CHILDREN) {
      // The next branch may get no element after this one, so it starts with the last child of the full one.
      const last = pop(level);
      this.#promote(height);
      push(level, last);
    }
    push(level, element);
  }

  /** Writes the page of one level and adds it to the level above. */
  #promote(height: number): void {
    // Copy the key: it may be a view of a large buffer, and branches are long-lived.
    const key = new Uint8Array(this.#levels[height]!.elements[0]!.key);
    this.#add(height + 1, { key, value: NOTHING, tag: this.#write(height) });
  }

  /** Writes the page of one level and empties it. @returns its id */
  #write(height: number): number {
    const level = this.#levels[height]!;
    const { pageBytes, nextId } = this.#output;
    const pages = Math.ceil((PAGE_HEADER_BYTES + level.bytes) / pageBytes);
    const flags = height === 0 ? PageFlag.leaf : PageFlag.branch;
    const bytes = pages * pageBytes;
    if (bytes > this.#scratch.length) this.#scratch = new Uint8Array(bytes);
    this.#output.append(encodePage(nextId, level, flags, this.#scratch.subarray(0, bytes), pages));
    level.elements = [];
    level.bytes = 0;
    return nextId;
  }
}

function sizeOf({ key, value }: Element): number {
  return ELEMENT_BYTES + key.length + value.length;
}

function push(level: Level, element: Element): void {
  level.elements.push(element);
  level.bytes += sizeOf(element);
}

function pop(level: Level): Element {
  const element = level.elements.pop()!;
  level.bytes -= sizeOf(element);
  return element;
}

function encodePage(id: number, level: Level, flags: number, page: Uint8Array, pages: number): Uint8Array {
  const { elements } = level;
  const into = view(page);
  writeUint64(into, 0, id);
  into.setUint16(8, flags, true);
  into.setUint16(10, elements.length, true);
  into.setUint32(12, pages - 1, true);
  let data = PAGE_HEADER_BYTES + elements.length * ELEMENT_BYTES;
  let at = PAGE_HEADER_BYTES;
  for (const { key, value, tag } of elements) {
    if (flags === PageFlag.branch) {
      into.setUint32(at, data - at, true);
      into.setUint32(at + 4, key.length, true);
      writeUint64(into, at + 8, tag);
    } else {
      into.setUint32(at, tag, true);
      into.setUint32(at + 4, data - at, true);
      into.setUint32(at + 8, key.length, true);
      into.setUint32(at + 12, value.length, true);
    }
    page.set(key, data);
    page.set(value, data + key.length);
    data += key.length + value.length;
    at += ELEMENT_BYTES;
  }
  return page.fill(0, data);
}
