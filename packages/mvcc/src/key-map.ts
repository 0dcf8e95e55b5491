import { createHash } from 'node:crypto';

/** V8 hashes a longer string by its length alone, so all of one length would collide in a `Map`. */
const MAX_HASHED_LENGTH = 16_383;

/**
 * A map whose keys a client chooses. A lookup costs time for its own key only, however long the others are.
 */
export class KeyMap<Value> {
  readonly #values = new Map<string, Value>();

  get size(): number {
    return this.#values.size;
  }

  /** @param key here and below: one character for each byte */
  get(key: string): Value | undefined {
    return this.#values.get(shorten(key));
  }

  set(key: string, value: Value): void {
    this.#values.set(shorten(key), value);
  }

  delete(key: string): void {
    this.#values.delete(shorten(key));
  }

  clear(): void {
    this.#values.clear();
  }

  /** In the order of insertion. */
  values(): IterableIterator<Value> {
    return this.#values.values();
  }
}

/** The key itself, or its digest if it is long. The prefix is not latin1, so no key can pose as a digest. */
function shorten(key: string): string {
  if (key.length <= MAX_HASHED_LENGTH) return key;
  return `\u0100${createHash('sha256').update(key, 'latin1').digest('base64')}`;
}
