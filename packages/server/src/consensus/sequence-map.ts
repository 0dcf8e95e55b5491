/**
 * A map for short-lived values under consecutive 32-bit keys.
 *
 * A `Map` with one `set` and one `delete` per request keeps reallocating its table in V8's old generation,
 * and the discarded tables keep their values alive until a full collection. Here a key has a fixed slot, and
 * only a value whose slot is taken goes to a `Map`.
 */
const SLOTS = 2048;

export class SequenceMap<Value extends { readonly sequence: number }> {
  readonly #slots = new Array<Value | undefined>(SLOTS).fill(undefined);
  readonly #overflow = new Map<number, Value>();
  #slotsUsed = 0;

  get size(): number {
    return this.#slotsUsed + this.#overflow.size;
  }

  get(sequence: number): Value | undefined {
    const value = this.#slots[sequence % SLOTS];
    return value?.sequence === sequence ? value : this.#overflow.get(sequence);
  }

  /** Its sequence must not be in the map. */
  add(value: Value): void {
    const slot = value.sequence % SLOTS;
    if (this.#slots[slot] === undefined) {
      this.#slots[slot] = value;
      this.#slotsUsed++;
    } else this.#overflow.set(value.sequence, value);
  }

  /** Returns whether it was there. */
  delete(sequence: number): boolean {
    const slot = sequence % SLOTS;
    if (this.#slots[slot]?.sequence !== sequence) return this.#overflow.delete(sequence);
    this.#slots[slot] = undefined;
    this.#slotsUsed--;
    return true;
  }

  /** The values that pass the test, by ascending sequence. */
  filter(test: (value: Value) => boolean): Value[] {
    const found: Value[] = [];
    if (this.size === 0) return found;
    for (const value of this.#slots) if (value !== undefined && test(value)) found.push(value);
    for (const value of this.#overflow.values()) if (test(value)) found.push(value);
    return found.sort((one, other) => one.sequence - other.sequence);
  }
}
