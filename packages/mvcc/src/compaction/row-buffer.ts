/**
 * Copies of rows of `log`, in reused memory. An object for each would outlive the writer's small young
 * generation, and collecting them would cost as much as moving the rows.
 */
import type { RowList } from '../backend/backend.ts';
import { copyInto, EMPTY, grown } from '../bytes.ts';
import { REVISION_KEY_BYTES } from '../format/revision.ts';

export class RowBuffer implements RowList {
  count = 0;
  /** Each row is its key and then its value, in `[#starts[row], #starts[row + 1])`. */
  #bytes: Uint8Array = EMPTY;
  readonly #starts = [0];
  readonly #key = new Uint8Array(REVISION_KEY_BYTES);

  clear(): void {
    this.count = 0;
  }

  add(key: Uint8Array, value: Uint8Array): void {
    const start = this.#starts[this.count]!;
    const end = start + REVISION_KEY_BYTES + value.length;
    if (end > this.#bytes.length) this.#bytes = grown(this.#bytes, 2 * end);
    this.#bytes.set(key, start);
    this.#bytes.set(value, start + REVISION_KEY_BYTES);
    this.#starts[++this.count] = end;
  }

  key(row: number): Uint8Array {
    const start = this.#starts[row]!;
    copyInto(this.#key, 0, this.#bytes, start, start + REVISION_KEY_BYTES);
    return this.#key;
  }

  value(row: number): Uint8Array {
    return this.#bytes.subarray(this.#starts[row]! + REVISION_KEY_BYTES, this.#starts[row + 1]);
  }

  bytes(row: number): number {
    return this.#starts[row + 1]! - this.#starts[row]!;
  }
}
