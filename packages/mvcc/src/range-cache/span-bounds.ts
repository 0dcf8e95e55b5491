/** The first keys of the range cache's spans, laid out so that a search causes few cache misses. */
import { EMPTY } from '../bytes.ts';
import { KeyArena } from '../memtable/key-arena.ts';
import { Separators } from '../memtable/separators.ts';

export class SpanBounds {
  /** In order. The first span begins at the empty key. */
  readonly from: Uint8Array[] = [EMPTY];
  /** The total length of the keys. */
  bytes = 0;
  readonly #keys = new KeyArena();
  readonly #separators = new Separators(this.#keys);

  /** Makes a copy of `key` the start of span `index`, which is at least 1. */
  insert(index: number, key: Uint8Array): void {
    const entry = this.#keys.add(key);
    this.bytes += key.length;
    this.#separators.insert(index - 1, entry);
    this.from.splice(index, 0, this.#keys.key(entry));
  }

  /** Index of the span that holds `key`. */
  find(key: Uint8Array): number {
    return this.#separators.leafOf(key);
  }
}
