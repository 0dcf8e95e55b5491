/**
 * Caches decoded header blocks, since a client that repeats a call sends the same bytes.
 *
 * Only blocks that leave the dynamic table unchanged are cached, and only until its version changes. A client
 * that changes the table with every block gets no entries and pays for no lookups.
 *
 * The cache is direct-mapped. Deadlines change the table all the time, and a `Map` that is cleared so often
 * fills V8's old generation with its discarded tables.
 */
import type { RequestHead } from './request-head.ts';

const SLOTS = 32;
const MAX_BLOCK_BYTES = 512;

interface Entry {
  /** A character for each byte. */
  readonly block: string;
  readonly head: RequestHead;
}

export class HeadCache {
  #entries: (Entry | undefined)[] = [];
  #version = -1;

  /** @param version the dynamic table's current version */
  find(version: number, bytes: Buffer, start: number, end: number): RequestHead | undefined {
    if (this.#version !== version || end - start > MAX_BLOCK_BYTES) return undefined;
    const entry = this.#entries[slotOf(bytes, start, end)];
    if (entry === undefined || entry.block.length !== end - start) return undefined;
    for (let at = start; at < end; at++)
      if (entry.block.charCodeAt(at - start) !== bytes[at]) return undefined;
    return entry.head;
  }

  /** @param version the dynamic table's version, which decoding this block did not change */
  add(version: number, bytes: Buffer, start: number, end: number, head: RequestHead): void {
    if (end - start > MAX_BLOCK_BYTES) return;
    if (this.#version !== version) this.#entries = new Array(SLOTS);
    this.#version = version;
    this.#entries[slotOf(bytes, start, end)] = { block: bytes.toString('latin1', start, end), head };
  }
}

/** With an odd factor, blocks that differ only in neighbouring table indices get different slots. */
function slotOf(bytes: Buffer, start: number, end: number): number {
  let hash = 0;
  for (let at = start; at < end; at++) hash = (5 * hash + bytes[at]!) & (SLOTS - 1);
  return hash;
}
