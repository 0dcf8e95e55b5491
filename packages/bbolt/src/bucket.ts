/**
 * A bucket: a sorted map of keys to values, some of which are buckets themselves.
 *
 * Its value in the parent is a header (root page id 8, sequence 8). Root 0 means *inline*: a small leaf page
 * follows the header instead of having a page of its own.
 */
import { BoltCursor } from './cursor.ts';
import { BoltError, damaged } from './errors.ts';
import {
  BUCKET_HEADER_BYTES,
  compareKeys,
  MAX_NESTING,
  PAGE_HEADER_BYTES,
  readUint64,
  view,
} from './format.ts';
import { checkPage, type Page, readHeader } from './page.ts';
import type { PageStore } from './page-store.ts';

export interface BoltEntry {
  readonly key: Uint8Array;
  /** Empty for a bucket. */
  readonly value: Uint8Array;
  readonly isBucket: boolean;
}

export class BoltBucket {
  /** The bucket's application-defined sequence number. */
  readonly sequence: number;
  readonly #pages: PageStore;
  readonly #root: Page;
  /** Root pages of the enclosing buckets, for detecting cycles. */
  readonly #ancestors: readonly number[];

  /** Get buckets from `BoltFile.root` and `bucket()`. */
  constructor(pages: PageStore, root: Page, sequence: number, ancestors: readonly number[]) {
    this.#pages = pages;
    this.#root = root;
    this.sequence = sequence;
    this.#ancestors = ancestors;
  }

  /** 0 for an inline bucket. */
  get rootPageId(): number {
    return this.#root.id;
  }

  cursor(): BoltCursor {
    return new BoltCursor(this.#pages, this.#root);
  }

  /** @returns null when there is none @throws BoltError on damage, or when `key` is a bucket */
  get(key: Uint8Array): Uint8Array | null {
    const cursor = this.#find(key);
    if (cursor === null) return null;
    if (cursor.isBucket) throw new BoltError('wrong-kind', cursor.pageId, 'a bucket was read as a value');
    return cursor.value;
  }

  /** @returns null when there is none @throws BoltError on damage, or when `name` is a value */
  bucket(name: Uint8Array): BoltBucket | null {
    const cursor = this.#find(name);
    return cursor === null ? null : this.open(cursor);
  }

  /** Opens the bucket under the cursor. */
  open(cursor: BoltCursor): BoltBucket {
    const { pageId, value } = cursor;
    if (!cursor.isBucket) throw new BoltError('wrong-kind', pageId, 'a value was read as a bucket');
    if (value.length < BUCKET_HEADER_BYTES) throw damaged(pageId, 'a bucket is shorter than its header');
    const header = view(value);
    const rootId = readUint64(header, 0);
    const sequence = readUint64(header, 8);
    if (rootId === null || sequence === null) throw damaged(pageId, 'a number of a bucket is out of range');
    if (this.#ancestors.length >= MAX_NESTING)
      throw damaged(pageId, `buckets are nested more than ${MAX_NESTING} deep`);
    const ancestors = [...this.#ancestors, this.#root.id];
    if (rootId !== 0) {
      if (ancestors.includes(rootId)) throw damaged(rootId, 'a bucket contains itself');
      return new BoltBucket(this.#pages, this.#pages.page(rootId), sequence, ancestors);
    }
    const bytes = value.subarray(BUCKET_HEADER_BYTES);
    if (bytes.length < PAGE_HEADER_BYTES)
      throw damaged(pageId, 'an inline bucket is shorter than a page header');
    const root = checkPage(pageId, readHeader(bytes), bytes, this.#pages.meta.highWater, 0);
    if (!root.isLeaf) throw damaged(pageId, 'an inline bucket is not a leaf');
    return new BoltBucket(this.#pages, root, sequence, ancestors);
  }

  /** Iterates in key order, optionally starting at `from`. */
  *entries(from?: Uint8Array): Generator<BoltEntry> {
    const cursor = this.cursor();
    for (let more = from === undefined ? cursor.first() : cursor.seek(from); more; more = cursor.next())
      yield entryAt(cursor);
  }

  /** Like `entries`, and faster for a large bucket: each entry is valid only during its visit. */
  scan(visit: (entry: BoltEntry) => void): void {
    const cursor = new BoltCursor(this.#pages.borrowed(), this.#root);
    for (let more = cursor.first(); more; more = cursor.next()) visit(entryAt(cursor));
  }

  #find(key: Uint8Array): BoltCursor | null {
    const cursor = this.cursor();
    return cursor.seek(key) && compareKeys(cursor.key, key) === 0 ? cursor : null;
  }
}

const NOTHING = new Uint8Array(0);

function entryAt(cursor: BoltCursor): BoltEntry {
  const { isBucket } = cursor;
  return { key: cursor.key, value: isBucket ? NOTHING : cursor.value, isBucket };
}
