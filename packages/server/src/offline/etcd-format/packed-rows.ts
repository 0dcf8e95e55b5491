/** Packs rows into one transferable buffer: key length (4), value length (4), key, value, and so on. */
import type { Row } from './schema.ts';

const HEADER_BYTES = 8;

export class RowPacker {
  #bytes = Buffer.alloc(0);
  #used = 0;

  get isEmpty(): boolean {
    return this.#used === 0;
  }

  add({ key, value }: Row): void {
    const at = this.#used;
    this.#used += HEADER_BYTES + key.length + value.length;
    if (this.#used > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * this.#used);
    this.#bytes.writeUInt32LE(key.length, at);
    this.#bytes.writeUInt32LE(value.length, at + 4);
    this.#bytes.set(key, at + HEADER_BYTES);
    this.#bytes.set(value, at + HEADER_BYTES + key.length);
  }

  /** The rows since the last call, in a buffer of their own. */
  take(): Uint8Array<ArrayBuffer> {
    const packed = new Uint8Array(this.#bytes.subarray(0, this.#used));
    this.#used = 0;
    return packed;
  }
}

/** Keys and values are views into `packed`. */
export function unpackRows(packed: Uint8Array, visit: (key: Uint8Array, value: Uint8Array) => void): void {
  const from = new DataView(packed.buffer, packed.byteOffset, packed.byteLength);
  for (let at = 0; at < packed.length; ) {
    const keyEnd = at + HEADER_BYTES + from.getUint32(at, true);
    const valueEnd = keyEnd + from.getUint32(at + 4, true);
    visit(packed.subarray(at + HEADER_BYTES, keyEnd), packed.subarray(keyEnd, valueEnd));
    at = valueEnd;
  }
}
