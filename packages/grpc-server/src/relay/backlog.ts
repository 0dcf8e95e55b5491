/**
 * Counts the request bytes that forwarders have sent and no handler has seen yet.
 *
 * A single thread stops reading its sockets while it is busy. Forwarders go on reading, so they need a bound.
 */
export class Backlog {
  /** Pass it to the constructor in every other thread. */
  readonly memory: SharedArrayBuffer;
  /**
   * The other direction, known in the dispatchers' thread only: responses that are offered and not yet
   * copied. The transport counts one only once its forwarder has read the offer, which a busy thread does
   * late.
   */
  offeredBytes = 0;
  readonly #bytes: Uint32Array;

  constructor(memory = new SharedArrayBuffer(8)) {
    this.memory = memory;
    this.#bytes = new Uint32Array(memory);
  }

  get bytes(): number {
    return Atomics.load(this.#bytes, 0);
  }

  /** The part of `bytes` that paused streams hold. */
  get heldBytes(): number {
    return Atomics.load(this.#bytes, 1);
  }

  hold(bytes: number): void {
    this.add(bytes);
    Atomics.add(this.#bytes, 1, bytes);
  }

  release(bytes: number): void {
    Atomics.sub(this.#bytes, 1, bytes);
    this.remove(bytes);
  }

  add(bytes: number): void {
    Atomics.add(this.#bytes, 0, bytes);
  }

  remove(bytes: number): void {
    Atomics.sub(this.#bytes, 0, bytes);
  }
}
