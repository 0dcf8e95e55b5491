/**
 * Reads pages on demand into an LRU cache, skipping those larger than a quarter of it. Keys and values are
 * views, so keeping one retains its page even after eviction.
 */
import { BoltError, damaged } from './errors.ts';
import { PAGE_HEADER_BYTES, PageFlag } from './format.ts';
import type { Meta } from './meta.ts';
import { checkPage, type Page, type PageHeader, readHeader } from './page.ts';
import type { BoltSource } from './source.ts';

/** Where a cursor gets its pages. */
export type Pages = Pick<PageStore, 'meta' | 'page'>;

export class PageStore {
  readonly meta: Meta;
  readonly #source: BoltSource;
  readonly #maxBytes: number;
  readonly #pages = new Map<number, Page>();
  #bytes = 0;

  constructor(source: BoltSource, meta: Meta, cacheBytes: number) {
    this.#source = source;
    this.meta = meta;
    this.#maxBytes = cacheBytes;
  }

  /** A page of a tree. @throws BoltError */
  page(id: number): Page {
    const known = this.#pages.get(id);
    if (known !== undefined) {
      this.#pages.delete(id);
      this.#pages.set(id, known);
      return known;
    }
    const { header, bytes } = this.raw(id);
    const page = checkPage(id, header, bytes, this.meta.highWater);
    if (bytes.length <= this.#maxBytes / 4) this.#keep(id, page);
    return page;
  }

  /** The same pages without the cache, for one pass. A leaf is valid only until the next page is read. */
  borrowed(): Pages {
    const { meta } = this;
    const read = this.#source.createBorrower?.();
    if (read === undefined) return this;
    const source = { size: this.#source.size, read };
    return {
      meta,
      page: (id) => {
        const { header, bytes } = this.raw(id, source);
        return checkPage(
          id,
          header,
          header.flags === PageFlag.leaf ? bytes : new Uint8Array(bytes),
          meta.highWater,
        );
      },
    };
  }

  /** A page of any kind with its overflow. @throws BoltError */
  raw(id: number, source = this.#source): { header: PageHeader; bytes: Uint8Array } {
    const { pageBytes, highWater } = this.meta;
    if (id < 2 || id >= highWater) throw damaged(id, `outside [2, ${highWater})`);
    const first = this.#read(source, id, pageBytes);
    const header = readHeader(first);
    if (header.id !== id) throw damaged(id, `says that it is page ${header.id ?? 'beyond 2^53'}`);
    if (header.overflow === 0) return { header, bytes: first };
    if (id + header.overflow >= highWater)
      throw damaged(id, `its ${header.overflow} overflow pages end outside [2, ${highWater})`);
    return { header, bytes: this.#read(source, id, (1 + header.overflow) * pageBytes) };
  }

  #read(source: BoltSource, id: number, length: number): Uint8Array {
    const bytes = source.read(id * this.meta.pageBytes, length);
    if (bytes.length !== length || length < PAGE_HEADER_BYTES)
      throw new BoltError('damaged', id, 'the file ends inside it');
    return bytes;
  }

  #keep(id: number, page: Page): void {
    this.#pages.set(id, page);
    this.#bytes += page.bytes.length;
    for (const [oldest, { bytes }] of this.#pages) {
      if (this.#bytes <= this.#maxBytes) return;
      this.#pages.delete(oldest);
      this.#bytes -= bytes.length;
    }
  }
}
