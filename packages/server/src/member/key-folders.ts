/** Sees keys as paths, whose folders end with a separator. */

export const SLASH: Uint8Array = Uint8Array.of(0x2f);

/** The offset after the first separator in `bytes[start, end)`, or -1 if there is none. */
export function folderEnd(bytes: Uint8Array, start: number, end: number, separator: Uint8Array): number {
  const first = separator[0];
  for (let at = start; at + separator.length <= end; at++) {
    if (bytes[at] !== first) continue;
    let length = 1;
    while (length < separator.length && bytes[at + length] === separator[length]) length++;
    if (length === separator.length) return at + length;
  }
  return -1;
}

/** Up to `depth` folders of a key. A separator at its start does not count as one. */
export function prefixOf(key: Uint8Array, depth: number, separator: Uint8Array = SLASH): Uint8Array {
  let length = Math.max(0, folderEnd(key, 0, Math.min(key.length, separator.length), separator));
  for (let left = depth; left > 0; left--) {
    const end = folderEnd(key, length, key.length, separator);
    if (end < 0) break;
    length = end;
  }
  return key.subarray(0, length);
}
