/** Moves the bytes into a larger buffer. Unlike `transfer(bytes)`, it leaves the new pages untouched. */
export function grown(buffer: ArrayBuffer, bytes: number): ArrayBuffer {
  const larger = new Uint8Array(bytes);
  larger.set(new Uint8Array(buffer));
  buffer.transfer(0);
  return larger.buffer;
}
