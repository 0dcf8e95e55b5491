import { latin1 } from './bytes.ts';
import { KeyMap } from './collections/key-map.ts';
import { KeyArena, UNKNOWN } from './memtable/key-arena.ts';

/** Counts distinct keys, without an object for each. A deleted key keeps its memory. */
export class KeySet {
  readonly #keys = new KeyArena();
  readonly #isPresent: boolean[] = [];
  /** Takes the arena's place once too many hashes have collided. */
  #numbers: KeyMap<number> | null = null;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Copies the key. */
  add(key: Uint8Array): void {
    this.#mark(key, true);
  }

  delete(key: Uint8Array): void {
    this.#mark(key, false);
  }

  #mark(key: Uint8Array, isPresent: boolean): void {
    const number = this.#numberOf(key);
    this.#size += Number(isPresent) - Number(this.#isPresent[number] ?? false);
    this.#isPresent[number] = isPresent;
  }

  #numberOf(key: Uint8Array): number {
    if (this.#numbers === null) {
      const number = this.#keys.findOrAdd(key, 0, key.length);
      if (number !== UNKNOWN) return number;
      this.#numbers = new KeyMap();
      for (let old = 0; old < this.#keys.count; old++) this.#numbers.set(latin1(this.#keys.key(old)), old);
      this.#keys.clear();
    }
    const text = latin1(key);
    const number = this.#numbers.get(text) ?? this.#numbers.size;
    this.#numbers.set(text, number);
    return number;
  }
}
