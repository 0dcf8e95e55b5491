/**
 * The open streams of a connection, by id.
 *
 * A `Map` replaces its table every few deletions. For a long-lived one V8 does so in the old generation,
 * where the discarded tables keep finished streams and their buffers alive until a full collection. Stream
 * ids only rise (RFC 9113 §5.1.1), so a sorted array does the job without that garbage.
 */

/** Slots of closed streams that are tolerated beyond one per open stream. */
const SPARE_SLOTS = 8;

export class StreamTable<Stream> {
  readonly #ids: number[] = [];
  /** Parallel to `#ids`; undefined where a stream has closed. */
  readonly #streams: (Stream | undefined)[] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(id: number): Stream | undefined {
    const slot = this.#slotOf(id);
    return slot < 0 ? undefined : this.#streams[slot];
  }

  has(id: number): boolean {
    return this.get(id) !== undefined;
  }

  /** @param id higher than every id added before */
  add(id: number, stream: Stream): void {
    this.#ids.push(id);
    this.#streams.push(stream);
    this.#size++;
  }

  delete(id: number): void {
    const slot = this.#slotOf(id);
    if (slot < 0 || this.#streams[slot] === undefined) return;
    this.#streams[slot] = undefined;
    this.#size--;
    if (this.#ids.length > 2 * this.#size + SPARE_SLOTS) this.#compact();
  }

  /** Oldest first. A stream that is deleted before its turn is skipped. */
  *values(): Generator<Stream> {
    const ids = [...this.#ids];
    for (let slot = 0; slot < ids.length; slot++) {
      const hasMoved = this.#ids[slot] !== ids[slot];
      const stream = hasMoved ? this.get(ids[slot]!) : this.#streams[slot];
      if (stream !== undefined) yield stream;
    }
  }

  #slotOf(id: number): number {
    const ids = this.#ids;
    let low = 0;
    let high = ids.length - 1;
    while (low <= high) {
      const middle = (low + high) >>> 1;
      if (ids[middle] === id) return middle;
      if (ids[middle]! < id) low = middle + 1;
      else high = middle - 1;
    }
    return -1;
  }

  #compact(): void {
    let kept = 0;
    for (let slot = 0; slot < this.#ids.length; slot++) {
      if (this.#streams[slot] === undefined) continue;
      this.#ids[kept] = this.#ids[slot]!;
      this.#streams[kept++] = this.#streams[slot];
    }
    this.#ids.length = kept;
    this.#streams.length = kept;
  }
}
