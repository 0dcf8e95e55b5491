/**
 * A pool of buffers for reassembling large unary requests and split frames.
 *
 * Allocating them is cheap, but off-heap churn makes V8 run full collections. A returned buffer is not reused
 * before the end of the turn. Buffers unused for a second are dropped, and sizes outside the pool's range are
 * simply allocated.
 */

import { DEFAULT_MAX_FRAME_BYTES, FRAME_HEADER_BYTES } from './frame.ts';

/**
 * One frame, then powers of two and, among the large ones, their midpoints, plus room for a key and framing.
 */
const SIZES = [
  FRAME_HEADER_BYTES + DEFAULT_MAX_FRAME_BYTES,
  ...[40, 72, 136, 264, 392, 520, 776, 1_032, 1_544].map((kib) => kib * 1024),
];
/** Smaller buffers are not pooled. */
const MIN_BYTES = 16 * 1024;
/** Total size of the pool, including buffers returned in this turn. */
const MAX_KEPT_BYTES = 16 * 1024 * 1024;

export class ReassemblyPool {
  readonly #afterTurn: (callback: () => void) => void;
  readonly #free: Buffer[][] = SIZES.map(() => []);
  /** The minimum free count per size since the last `trim`. That many were not needed. */
  #unused: number[] = SIZES.map(() => 0);
  #returning: Buffer[] = [];
  #keptBytes = 0;

  /** @param afterTurn runs a callback when the handlers of this turn have run */
  constructor(afterTurn: (callback: () => void) => void) {
    this.#afterTurn = afterTurn;
  }

  /** Returns an uninitialised buffer of at least `bytes` bytes. */
  take(bytes: number): Buffer {
    const size = bytes < MIN_BYTES ? -1 : SIZES.findIndex((one) => one >= bytes);
    if (size < 0) return Buffer.allocUnsafeSlow(bytes);
    const buffer = this.#free[size]!.pop();
    if (buffer === undefined) return Buffer.allocUnsafeSlow(SIZES[size]!);
    this.#keptBytes -= buffer.length;
    this.#unused[size] = Math.min(this.#unused[size]!, this.#free[size]!.length);
    return buffer;
  }

  /** Makes the buffer available again after this turn. */
  release(buffer: Buffer): void {
    if (!SIZES.includes(buffer.length) || this.#keptBytes + buffer.length > MAX_KEPT_BYTES) return;
    this.#keptBytes += buffer.length;
    if (this.#returning.length === 0) this.#afterTurn(() => this.#collect());
    this.#returning.push(buffer);
  }

  /** Drops the buffers that were not needed since the last call. */
  trim(): void {
    for (const [size, free] of this.#free.entries()) {
      for (const buffer of free.splice(0, this.#unused[size]!)) this.#keptBytes -= buffer.length;
    }
    this.#unused = this.#free.map((free) => free.length);
  }

  /** Current size of the pool. */
  get keptBytes(): number {
    return this.#keptBytes;
  }

  #collect(): void {
    for (const buffer of this.#returning) this.#free[SIZES.indexOf(buffer.length)]!.push(buffer);
    this.#returning = [];
  }
}
