/** Numbered `KeyValue` messages without values, which wait for their place in a page. */
import { EMPTY } from '../bytes.ts';
import { keyValueBytes, writeKeyValue } from '../format/key-value.ts';
import type { PageBuilder } from '../range-cache/page-builder.ts';
import type { KeyRecord } from '../types.ts';

const FIRST_CHUNK_BYTES = 1 << 10;
const CHUNK_BYTES = 64 << 10;
const ROW = 3;

export class StagedKeys {
  /** The size of its chunks. */
  bytes = 0;
  readonly #chunks: Uint8Array[] = [];
  /** The chunk, start and end of each message. */
  readonly #rows: number[] = [];
  #chunk = EMPTY;
  #used = 0;

  add(key: Uint8Array, { createRevision, modRevision, version, lease }: KeyRecord): void {
    const length = keyValueBytes(key.length, createRevision, modRevision, version, 0, lease);
    if (this.#chunk.length - this.#used < length) {
      this.#chunk = new Uint8Array(Math.max(length, Math.min(CHUNK_BYTES, FIRST_CHUNK_BYTES + this.bytes)));
      this.#chunks.push(this.#chunk);
      this.#used = 0;
      this.bytes += this.#chunk.length;
    }
    writeKeyValue(this.#chunk, this.#used, key, createRevision, modRevision, version, EMPTY, lease);
    this.#rows.push(this.#chunks.length - 1, this.#used, this.#used + length);
    this.#used += length;
  }

  copyTo(page: PageBuilder, number: number): void {
    const rows = this.#rows;
    page.record(this.#chunks[rows[ROW * number]!]!, rows[ROW * number + 1]!, rows[ROW * number + 2]!);
  }
}
