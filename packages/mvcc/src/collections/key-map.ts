import { createHash } from 'node:crypto';

/** V8 hashes a longer string by its length alone, so all of one length would collide in a `Map`. */
const MAX_HASHED_LENGTH = 16_383;

/** So many deleted keys may stay besides as many as there are live ones. */
const SPARE_SLOTS = 16;

/**
 * A map whose keys a client chooses. A lookup costs time for its own key only, however long the others are,
 * and however often it has been deleted and set again.
 */
export class KeyMap<Value extends NonNullable<unknown>> {
  /**
   * A deleted key keeps its slot for a while. V8 would leave a hole in its bucket each time, for lookups to
   * pass until the whole table is rebuilt.
   */
  readonly #slots = new Map<string, Value | undefined>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** @param key here and below: one character for each byte, or text that is short enough to be hashed */
  get(key: string): Value | undefined {
    return this.#slots.get(shorten(key));
  }

  set(key: string, value: Value): void {
    const name = shorten(key);
    if (this.#slots.get(name) === undefined) this.#size++;
    this.#slots.set(name, value);
  }

  delete(key: string): void {
    const name = shorten(key);
    if (this.#slots.get(name) === undefined) return;
    this.#slots.set(name, undefined);
    if (this.#slots.size <= 2 * --this.#size + SPARE_SLOTS) return;
    for (const [other, value] of this.#slots) if (value === undefined) this.#slots.delete(other);
  }

  clear(): void {
    this.#slots.clear();
    this.#size = 0;
  }

  /** In no particular order. */
  *values(): IterableIterator<Value> {
    for (const value of this.#slots.values()) if (value !== undefined) yield value;
  }
}

/** The key itself, or its digest if it is long. The prefix is not latin1, so no key can pose as a digest. */
function shorten(key: string): string {
  if (key.length <= MAX_HASHED_LENGTH) return key;
  return `\u0100${createHash('sha256').update(key, 'latin1').digest('base64')}`;
}
