/**
 * Caches decoded header blocks, since a client that repeats a call sends the same bytes.
 *
 * Only blocks that leave the dynamic table unchanged are cached, and only until its version changes. A client
 * that changes the table with every block gets no entries and pays for no lookups.
 */
import type { RequestHead } from './request-head.ts';

const MAX_ENTRIES = 64;
const MAX_BLOCK_BYTES = 512;

export class HeadCache {
  readonly #heads = new Map<string, RequestHead>();
  #version = -1;
  /** The last lookup. Repeating it needs neither a new string nor its hash. */
  #lastBlock = '';
  #lastHead: RequestHead | undefined;

  /** @param version the dynamic table's current version */
  find(version: number, bytes: Buffer, start: number, end: number): RequestHead | undefined {
    if (this.#version !== version || end - start > MAX_BLOCK_BYTES) return undefined;
    if (this.#lastHead === undefined || !this.#isLastBlock(bytes, start, end)) {
      this.#lastBlock = bytes.toString('latin1', start, end);
      this.#lastHead = this.#heads.get(this.#lastBlock);
    }
    return this.#lastHead;
  }

  #isLastBlock(bytes: Buffer, start: number, end: number): boolean {
    const last = this.#lastBlock;
    if (last.length !== end - start) return false;
    for (let i = 0; i < last.length; i++) if (last.charCodeAt(i) !== bytes[start + i]) return false;
    return true;
  }

  /** @param version the dynamic table's version, which decoding this block did not change */
  add(version: number, bytes: Buffer, start: number, end: number, head: RequestHead): void {
    if (end - start > MAX_BLOCK_BYTES) return;
    if (this.#version !== version || this.#heads.size >= MAX_ENTRIES) {
      this.#heads.clear();
      this.#lastHead = undefined;
      this.#version = version;
    }
    this.#heads.set(bytes.toString('latin1', start, end), head);
  }
}
