/**
 * The quota of one prefix, and its row in the store. The row's key is `=` and the prefix, which may be empty.
 * Its numbers are big-endian doubles:
 *
 *     maxKeys  maxBytes  maxTotalBytes  keys  bytes  spans  (revision, bytes) for each span  [01 cursor]
 */
import type { QuotaBounds } from './operations.ts';

export const QUOTAS_TABLE = 'quorate_quotas';
export const MAX_PREFIX_BYTES = 4_096;

const KEY_MARK = Buffer.from('=');
const FIXED_NUMBERS = 6;
/** With so many spans, a compaction leaves at most an eighth of the history counted for too long. */
const MAX_SPANS = 16;

/** History that a compaction at `revision` or later removes. */
interface Span {
  readonly revision: number;
  bytes: number;
}

export class PrefixQuota {
  readonly prefix: Uint8Array;
  /** The key of its row. */
  readonly key: Uint8Array;
  bounds: QuotaBounds;
  /** The keys below `cursor`, and the size of those keys and their values. */
  keys = 0;
  bytes = 0;
  /** The first key that has not been counted yet, or null once all have been. */
  cursor: Uint8Array | null;
  /** The quota with the longest prefix that encloses this one. */
  parent: PrefixQuota | null = null;
  /** In order of revision. */
  #spans: Span[] = [];

  constructor(prefix: Uint8Array, bounds: QuotaBounds) {
    const { maxKeys, maxBytes, maxTotalBytes } = bounds;
    this.prefix = this.cursor = new Uint8Array(prefix);
    this.key = new Uint8Array(Buffer.concat([KEY_MARK, prefix]));
    this.bounds = { maxKeys, maxBytes, maxTotalBytes };
  }

  /** @throws RangeError if the row is malformed */
  static fromRow(key: Uint8Array, row: Uint8Array): PrefixQuota {
    const view = new DataView(row.buffer, row.byteOffset, row.length);
    let at = 0;
    const next = (): number => {
      at += 8;
      return view.getFloat64(at - 8);
    };
    const quota = new PrefixQuota(key.subarray(1), {
      maxKeys: next(),
      maxBytes: next(),
      maxTotalBytes: next(),
    });
    quota.keys = next();
    quota.bytes = next();
    for (let left = next(); left > 0; left--) quota.#spans.push({ revision: next(), bytes: next() });
    quota.cursor = at === row.length ? null : new Uint8Array(row.subarray(at + 1));
    return quota;
  }

  get row(): Uint8Array {
    const { bounds, cursor } = this;
    const numberBytes = 8 * (FIXED_NUMBERS + 2 * this.#spans.length);
    const row = Buffer.allocUnsafe(numberBytes + (cursor === null ? 0 : 1 + cursor.length));
    const view = new DataView(row.buffer, row.byteOffset, row.length);
    const numbers = [
      bounds.maxKeys,
      bounds.maxBytes,
      bounds.maxTotalBytes,
      this.keys,
      this.bytes,
      this.#spans.length,
    ];
    for (const { revision, bytes } of this.#spans) numbers.push(revision, bytes);
    for (let at = 0; at < numbers.length; at++) view.setFloat64(8 * at, numbers[at]!);
    if (cursor !== null) row.set(cursor, row.writeUInt8(1, numberBytes));
    return row;
  }

  /** Forgets the count of the current keys, so that they are counted again. */
  recount(): void {
    this.keys = this.bytes = 0;
    this.cursor = this.prefix;
  }

  /**
   * It depends on the revision that the log has compacted to, and not on what a member has removed from its
   * disk by now, so all members agree on it.
   */
  historyBytes(compactRevision: number): number {
    let sum = 0;
    for (const { revision, bytes } of this.#spans) if (revision > compactRevision) sum += bytes;
    return sum;
  }

  /** Notes that `revision` has turned so many bytes into history. */
  addHistory(revision: number, bytes: number, compactRevision: number): void {
    const spans = this.#spans;
    while (spans.length > 0 && spans[0]!.revision <= compactRevision) spans.shift();
    if (spans.push({ revision, bytes }) <= MAX_SPANS) return;
    const pairBytes = (at: number): number => spans[at]!.bytes + spans[at + 1]!.bytes;
    let smallest = 0;
    for (let at = 1; at < MAX_SPANS; at++) if (pairBytes(at) < pairBytes(smallest)) smallest = at;
    spans[smallest + 1]!.bytes = pairBytes(smallest);
    spans.splice(smallest, 1);
  }
}
