/** Collects the elements of one page, in the format that `page.ts` describes. */
import { compareParts, ELEMENT_BYTES, PAGE_HEADER_BYTES, PageFlag, writeUint64 } from './format.ts';

export class PageBuilder {
  count = 0;
  readonly #isLeaf: boolean;
  readonly #copiesValues: boolean;
  /** Keys and values. Their place in the page depends on how many elements it will have. */
  #data = new Uint8Array(0);
  /** Where each element's key starts in `#data`, and then where the last value ends. */
  readonly #starts = [0];
  readonly #keyBytes: number[] = [];
  readonly #tags: number[] = [];

  constructor({ isLeaf, copiesValues }: { isLeaf: boolean; copiesValues: boolean }) {
    this.#copiesValues = copiesValues;
    this.#isLeaf = isLeaf;
  }

  /** Size of the page, without padding. */
  get bytes(): number {
    return PAGE_HEADER_BYTES + this.count * ELEMENT_BYTES + this.#starts[this.count]!;
  }

  /** @param tag the flags of a leaf element, or the child page id of a branch element */
  add(key: Uint8Array, value: Uint8Array, tag: number): void {
    const start = this.#starts[this.count]!;
    const end = start + key.length + value.length;
    if (end > this.#data.length) {
      const larger = new Uint8Array(start + end);
      larger.set(this.#data.subarray(0, start));
      this.#data = larger;
    }
    this.#data.set(key, start);
    if (this.#copiesValues) this.#data.set(value, start + key.length);
    this.#keyBytes[this.count] = key.length;
    this.#tags[this.count] = tag;
    this.#starts[++this.count] = end;
  }

  /** Valid until the element is overwritten. */
  key(index: number): Uint8Array {
    const start = this.#starts[index]!;
    return this.#data.subarray(start, start + this.#keyBytes[index]!);
  }

  tag(index: number): number {
    return this.#tags[index]!;
  }

  /** Whether all its keys are below `key`. */
  precedes(key: Uint8Array): boolean {
    const last = this.count - 1;
    return (
      last < 0 || compareParts(this.#data, this.#starts[last]!, this.#keyBytes[last]!, key, 0, key.length) < 0
    );
  }

  /** Fills all of `page`. @param into a view that starts where `page` does */
  encode(page: Uint8Array, into: DataView, id: number, overflow: number): void {
    const { count } = this;
    writeUint64(into, 0, id);
    into.setUint16(8, this.#isLeaf ? PageFlag.leaf : PageFlag.branch, true);
    into.setUint16(10, count, true);
    into.setUint32(12, overflow, true);
    const dataStart = PAGE_HEADER_BYTES + count * ELEMENT_BYTES;
    for (let index = 0, at = PAGE_HEADER_BYTES; index < count; index++, at += ELEMENT_BYTES) {
      const start = this.#starts[index]!;
      const keyBytes = this.#keyBytes[index]!;
      if (this.#isLeaf) {
        into.setUint32(at, this.tag(index), true);
        into.setUint32(at + 4, dataStart + start - at, true);
        into.setUint32(at + 8, keyBytes, true);
        into.setUint32(at + 12, this.#starts[index + 1]! - start - keyBytes, true);
      } else {
        into.setUint32(at, dataStart + start - at, true);
        into.setUint32(at + 4, keyBytes, true);
        writeUint64(into, at + 8, this.tag(index));
      }
    }
    page.set(this.#data.subarray(0, this.#starts[count]), dataStart);
    page.fill(0, this.bytes);
  }
}
