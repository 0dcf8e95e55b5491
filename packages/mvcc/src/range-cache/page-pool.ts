/**
 * Reuses the buffers of pages that have been sent. A list makes many bytes and few objects, so tens of
 * megabytes would pile up between two garbage collections.
 */
import { freeBuffer } from '../bytes.ts';

/** The sizes of a page's first, second and further buffers. */
const SIZES = [8 << 10, 24 << 10, 64 << 10];
const KEPT_BYTES = 2 << 20;

export class PagePool {
  #free: Uint8Array[][] = SIZES.map(() => []);
  #bytes = 0;

  /** The size of the buffers that wait to be used. */
  get bytes(): number {
    return this.#bytes;
  }

  /** An uninitialised buffer of at least `bytes`, for a page that has `count` buffers already. */
  take(bytes: number, count: number): Uint8Array {
    const size = Math.max(bytes, SIZES[Math.min(count, SIZES.length - 1)]!);
    const buffer = this.#free[SIZES.indexOf(size)]?.pop();
    this.#bytes -= buffer?.length ?? 0;
    // Not a `Buffer`, because the writers are faster if they only ever see one class.
    return buffer ?? new Uint8Array(Buffer.allocUnsafeSlow(size).buffer);
  }

  /** Neither the buffer nor a view of it may be used afterwards. */
  release(buffer: Uint8Array): void {
    const free = this.#free[SIZES.indexOf(buffer.length)];
    if (free === undefined || this.#bytes + buffer.length > KEPT_BYTES) {
      freeBuffer(buffer.buffer);
      return;
    }
    free.push(buffer);
    this.#bytes += buffer.length;
  }

  clear(): void {
    this.#free = SIZES.map(() => []);
    this.#bytes = 0;
  }
}
