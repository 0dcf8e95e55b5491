/** Builds a range cache entry for a span, or for its first part if it is too large. */
import type { HeadScan } from '../read/heads.ts';
import type { ReadView } from '../read/view.ts';
import { EncodedRange } from './encoded-range.ts';
import { PageBuilder } from './page-builder.ts';

/** An entry ends with the record that exceeds this size. */
const MAX_BYTES = 256 << 10;
/** Bounds the work, since a span may hold any number of deleted keys. */
const MAX_SCANS = 32;

const scratch = Buffer.allocUnsafeSlow(MAX_BYTES);

/** Encodes up to `maxKeys` current records of `[from, to)`. `end` is where it stopped, if before `to`. */
export function encodeRange(
  view: ReadView,
  from: Uint8Array,
  to: Uint8Array | null,
  maxKeys: number,
): { encoded: EncodedRange; end: Uint8Array | null } {
  const page = new PageBuilder(scratch);
  const starts: number[] = [];
  const take = (bytes: Uint8Array, start: number, end: number): void => {
    starts.push(page.bytes);
    page.record(bytes, start, end);
  };
  let at: Uint8Array | null = from;
  for (let scans = 0; at !== null && starts.length < maxKeys && page.bytes < MAX_BYTES; scans++) {
    if (scans === MAX_SCANS) break;
    const { items, next }: HeadScan = view.heads.scan(at, to, false, maxKeys - starts.length);
    at = next;
    for (const { key, head } of items) {
      if (page.bytes >= MAX_BYTES) {
        at = key;
        break;
      }
      view.peekVersion(head, view.revision, take);
    }
  }
  starts.push(page.bytes);
  // Copy into one exactly sized buffer, since the entry is long-lived.
  const bytes = new Uint8Array(Buffer.allocUnsafeSlow(page.bytes).buffer);
  let used = 0;
  for (const chunk of page.finish()) {
    bytes.set(chunk, used);
    used += chunk.length;
  }
  return { encoded: new EncodedRange(bytes, starts), end: at };
}
