/**
 * LMDB's own map of a file, as typed arrays (docs/decisions/0024-records-in-place.md).
 *
 * This is the only module that handles addresses. The map is read-only, and stays in place until the file is
 * closed, even if LMDB moves on to a larger one.
 */
import { closeSync, openSync } from 'node:fs';
import * as lmdb from 'lmdb';
import { getFrom, LOG_TABLE_KEY, type NativeStat, resetReads } from './access.ts';
import type { LmdbFile } from './open.ts';
import { LAST_PAGE_AT, PAGE_BYTES, readCurrentMeta, readPageNumber } from './pages.ts';

/** V8 counts a window as allocated memory, so each is made only when it is read. */
const WINDOW_PAGES = 1 << 14;

/** The binding exports these without typings. */
interface Addon {
  /** A view into the map, of the value under the key of the last get. */
  getSharedByBinary(table: number, keyBytes: number): Uint8Array;
  getBufferAddress(bytes: Uint8Array): number;
  createBufferForAddress(address: number, bytes: number): Uint8Array;
  detachBuffer(buffer: ArrayBufferLike): void;
}

const { nativeAddon: addon } = lmdb as unknown as { nativeAddon: Addon };

/** Two views of the same pages. Touching one beyond the file's end would end the process. */
export interface MapWindow {
  readonly bytes: Uint8Array;
  readonly view: DataView;
}

let totalWindowBytes = 0;

/** How much of V8's "external memory" in this thread is views of store files, which allocate nothing. */
export function mappedBytes(): number {
  return totalWindowBytes;
}

/** Where a page begins in its window. */
export const offsetOf = (page: number): number => (page % WINDOW_PAGES) * PAGE_BYTES;

export class FileMap {
  readonly #address: number;
  readonly #windows: MapWindow[] = [];
  /** How many pages the windows can show. */
  maxPages: number;

  /**
   * Nobody may commit meanwhile.
   * @param maxBytes at most the size of the map that the file was opened with
   * @returns null if the map cannot be found for certain
   */
  static of(file: LmdbFile, maxBytes: number): FileMap | null {
    try {
      const { mapSize } = file.root.getStats() as NativeStat;
      const maxPages = Math.floor(Math.min(maxBytes, mapSize!) / PAGE_BYTES);
      const address = findAddress(file);
      return address !== null && maxPages > 2 ? new FileMap(address, maxPages) : null;
    } catch {
      // Another version of the binding, or a runtime that forbids such views. Reads work without them.
      return null;
    } finally {
      resetReads(file.root);
    }
  }

  private constructor(address: number, maxPages: number) {
    this.#address = address;
    this.maxPages = maxPages;
  }

  /** The number of pages after the newest commit. It never falls, so it covers every snapshot. */
  get pageCount(): number {
    const { view } = this.windowOf(0);
    return 1 + Math.max(readPageNumber(view, LAST_PAGE_AT), readPageNumber(view, PAGE_BYTES + LAST_PAGE_AT));
  }

  /** @throws RangeError if the map has no such window, or is closed */
  windowOf(page: number): MapWindow {
    const index = Math.floor(page / WINDOW_PAGES);
    return this.#windows[index] ?? this.#addWindow(index);
  }

  /** Copies `length` bytes from the start of `page`, across windows. */
  copy(page: number, length: number): Uint8Array {
    const copy = new Uint8Array(length);
    for (let done = 0; done < length; ) {
      const from = page + done / PAGE_BYTES;
      const part = this.windowOf(from).bytes.subarray(offsetOf(from), offsetOf(from) + length - done);
      if (part.length === 0) throw new RangeError(`page ${from} is not mapped`);
      copy.set(part, done);
      done += part.length;
    }
    return copy;
  }

  /** Call it before the file is closed. Every view becomes empty, so none can reach unmapped memory. */
  close(): void {
    this.maxPages = 0;
    for (const { bytes } of Object.values(this.#windows.splice(0))) {
      totalWindowBytes -= bytes.length;
      addon.detachBuffer(bytes.buffer);
    }
  }

  #addWindow(index: number): MapWindow {
    const first = index * WINDOW_PAGES;
    const pages = Math.min(WINDOW_PAGES, this.maxPages - first);
    if (pages <= 0) throw new RangeError(`page ${first} is not mapped`);
    const { buffer } = addon.createBufferForAddress(this.#address + first * PAGE_BYTES, pages * PAGE_BYTES);
    totalWindowBytes += buffer.byteLength;
    this.#windows[index] = { bytes: new Uint8Array(buffer), view: new DataView(buffer) };
    return this.#windows[index];
  }
}

/**
 * The binding tells the address of a value, but not that of the map. The list of tables fits into one page,
 * whose number both the page itself and the meta page give.
 */
function findAddress({ path, root }: LmdbFile): number | null {
  const fd = openSync(path, 'r');
  try {
    const meta = readCurrentMeta(fd);
    if (meta?.pageBytes !== PAGE_BYTES || getFrom(root, LOG_TABLE_KEY) === undefined) return null;
    const { dbAddress } = root as unknown as { dbAddress: number };
    const value = addon.getSharedByBinary(dbAddress, LOG_TABLE_KEY.length);
    if (!(value instanceof Uint8Array)) return null;
    const pageAddress = PAGE_BYTES * Math.floor(addon.getBufferAddress(value) / PAGE_BYTES);
    const { buffer } = addon.createBufferForAddress(pageAddress, PAGE_BYTES);
    const page = readPageNumber(new DataView(buffer), 0);
    for (const each of [value.buffer, buffer]) addon.detachBuffer(each);
    return page === Number(meta.tablesRoot) ? pageAddress - page * PAGE_BYTES : null;
  } finally {
    closeSync(fd);
  }
}
