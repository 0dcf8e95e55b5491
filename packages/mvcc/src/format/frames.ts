import { freeBuffer, regrown } from '../bytes.ts';
import { readUint32, writeUint32 } from './revision.ts';

/** Writes length-prefixed byte strings: `{ 4-byte length, bytes }*`. */
export class FrameWriter {
  #bytes: Uint8Array<ArrayBuffer>;
  #used = 0;

  constructor(capacity: number) {
    this.#bytes = new Uint8Array(capacity);
  }

  get used(): number {
    return this.#used;
  }

  byte(value: number): void {
    this.#ensure(1);
    this.#bytes[this.#used++] = value;
  }

  frame(source: Uint8Array, start: number, end: number): void {
    this.#ensure(4 + end - start);
    writeUint32(this.#bytes, this.#used, end - start);
    this.#used += 4;
    this.#bytes.set(start === 0 && end === source.length ? source : source.subarray(start, end), this.#used);
    this.#used += end - start;
  }

  /** A view, which is valid until the next write. */
  finish(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#used);
  }

  /** The writer must not be used afterwards. */
  free(): void {
    freeBuffer(this.#bytes.buffer);
  }

  #ensure(size: number): void {
    if (this.#bytes.length - this.#used >= size) return;
    this.#bytes = regrown(this.#bytes, Math.max(this.#bytes.length * 2, this.#used + size));
  }
}

export class FrameReader {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get ended(): boolean {
    return this.#at >= this.#bytes.length;
  }

  byte(): number {
    return this.#bytes[this.#at++]!;
  }

  frame(): Uint8Array {
    const length = readUint32(this.#bytes, this.#at);
    const start = this.#at + 4;
    this.#at = start + length;
    return this.#bytes.subarray(start, this.#at);
  }
}
