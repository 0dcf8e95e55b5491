/** Random-access input. `node/file.ts` implements it for files. */
export interface BoltSource {
  /** Size in bytes. */
  readonly size: number;
  /** Reads `length` bytes at `offset`, fewer only at the end. The result must never change afterwards. */
  read(offset: number, length: number): Uint8Array;
  /** Makes a function like `read` that reuses one buffer: each result is valid until its next call. */
  createBorrower?(): BoltSource['read'];
}

/** Bytes in memory as a source. */
export function bytesSource(bytes: Uint8Array): BoltSource {
  return {
    size: bytes.length,
    read: (offset, length) => bytes.subarray(offset, offset + length),
  };
}
