/**
 * A view keeps its whole buffer alive, such as a slab of Node's pool, but limits count only its own bytes. A
 * peer that makes small messages wait could so hold a thousand times the memory that it is allowed.
 */
const MAX_PINNED_FACTOR = 16;
/** Only a buffer of a megabyte is that much larger than this, and many streams may share the bytes. */
const MAX_COPIED_BYTES = 64 * 1024;

/** For bytes that may wait for as long as the peer likes: a copy if they lie in a much larger buffer. */
export function unpinned(bytes: Uint8Array): Uint8Array {
  const isPinning =
    bytes.length <= MAX_COPIED_BYTES && bytes.buffer.byteLength > MAX_PINNED_FACTOR * bytes.length;
  return isPinning ? new Uint8Array(bytes) : bytes;
}
