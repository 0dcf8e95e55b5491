/** Turns reads of consecutive pages into fewer, larger ones. Scattered reads stay as they are. */
import type { BoltSource } from './source.ts';

const MAX_WINDOW_BYTES = 256 * 1024;

/** The window doubles while reads go on where it ends. Results are views of it. */
export function withReadAhead(read: BoltSource['read']): BoltSource['read'] {
  let start = 0;
  let window: Uint8Array = new Uint8Array(0);
  return (offset, length) => {
    const end = start + window.length;
    if (offset < start || offset + length > end) {
      const isSequential = offset > start && offset <= end;
      const aheadBytes = isSequential ? Math.min(2 * window.length, MAX_WINDOW_BYTES) : 0;
      window = read(offset, Math.max(length, aheadBytes));
      start = offset;
    }
    return window.subarray(offset - start, offset - start + length);
  };
}
