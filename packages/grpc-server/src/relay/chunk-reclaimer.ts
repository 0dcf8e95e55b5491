/**
 * Frees large batches of requests at the end of the turn that received them.
 *
 * Each lies outside the heap, and every 64 MiB of such garbage triggers a full collection. Handlers
 * may not keep request bytes beyond the turn (`handler.ts`), so the memory can be freed right away.
 */

/** Smaller chunks are cheaper to leave to the garbage collector. */
const MIN_BYTES = 16 * 1024;

export class ChunkReclaimer {
  readonly #afterTurn: (callback: () => void) => void;
  #spent: ArrayBuffer[] = [];

  /** @param afterTurn runs a callback when the handlers of this turn have run */
  constructor(afterTurn: (callback: () => void) => void) {
    this.#afterTurn = afterTurn;
  }

  /** @param chunk exactly as the port delivered it */
  add(chunk: Buffer): void {
    const { buffer } = chunk;
    // A chunk smaller than its buffer may share it with others.
    if (chunk.length < MIN_BYTES || buffer.byteLength !== chunk.length) return;
    if (this.#spent.length === 0) this.#afterTurn(() => this.#free());
    this.#spent.push(buffer as ArrayBuffer);
  }

  #free(): void {
    const spent = this.#spent;
    this.#spent = [];
    for (const buffer of spent) buffer.transfer(0);
  }
}
