import { crc32c } from '@node-rs/crc32';
import { copyInto } from '../bytes.ts';

const BUFFER_BYTES = 64 << 10;

/** Extends the CRC-32C `crc` with `bytes`. */
export function crcOver(crc: number, bytes: Uint8Array): number {
  return crc32c(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), crc);
}

/** The CRC-32C of many small pieces. Copying one costs less than a call into the library. */
export class BufferedCrc {
  readonly #buffer = new Uint8Array(BUFFER_BYTES);
  #used = 0;
  #crc: number;

  /** @param prefix the first piece */
  constructor(prefix: string) {
    this.#crc = crc32c(prefix);
  }

  update(bytes: Uint8Array, start = 0, end = bytes.length): void {
    const length = end - start;
    if (this.#used + length > BUFFER_BYTES) this.#flush();
    if (length > BUFFER_BYTES) this.#crc = crcOver(this.#crc, bytes.subarray(start, end));
    else {
      copyInto(this.#buffer, this.#used, bytes, start, end);
      this.#used += length;
    }
  }

  digest(): number {
    this.#flush();
    return this.#crc >>> 0;
  }

  #flush(): void {
    if (this.#used > 0) this.#crc = crcOver(this.#crc, this.#buffer.subarray(0, this.#used));
    this.#used = 0;
  }
}
