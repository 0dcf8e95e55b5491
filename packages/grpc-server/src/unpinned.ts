/**
 * A view keeps its whole buffer alive, such as a slab of Node's pool, but limits count only its own bytes. A
 * peer that makes small messages wait could so hold a thousand times the memory that it is allowed.
 */
const MAX_PINNED_FACTOR = 16;
/** Only a buffer of a megabyte is that much larger than this, and many streams may share the bytes. */
const MAX_COPIED_BYTES = 64 * 1024;

/** Whether a view of `viewBytes` is too small a part of its buffer to keep that alive. */
export function isPinning(viewBytes: number, bufferBytes: number): boolean {
  return bufferBytes > MAX_PINNED_FACTOR * viewBytes;
}

/** For bytes that may wait for as long as the peer likes: a copy if they lie in a much larger buffer. */
export function unpinned(bytes: Uint8Array): Uint8Array {
  const isCopied = bytes.length <= MAX_COPIED_BYTES && isPinning(bytes.length, bytes.buffer.byteLength);
  return isCopied ? new Uint8Array(bytes) : bytes;
}
