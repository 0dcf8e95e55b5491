/** Builds the index of a database that nobody else uses yet, flushing and merging on the calling thread. */
import type { BackendReader, BackendTransaction, BackendWriter } from '../backend/backend.ts';
import { EMPTY } from '../bytes.ts';
import { addToFilter, emptyFilter, filterHash, mayContain } from '../lsm/bloom-filter.ts';
import { hasMergeWork } from '../lsm/merge-policy.ts';
import { DEFAULT_LIMITS } from '../options.ts';
import { Heads } from '../read/heads.ts';
import type { Manifest } from '../rows/state.ts';
import { encodeHeads } from './batches.ts';
import { IndexWriter } from './index-writer.ts';

/** New keys worth a flush. Nothing is replayed after a crash here, so only memory limits them. */
const LOADED_HEADS = 130_000;
/**
 * Keys that come back after their flush may stay in addition, since each flush would cost them another
 * search. Two layers with one head for so many bytes of memory take under a tenth of it.
 */
const MEMORY_BYTES_PER_HEAD = 4_096;
const MAX_HEADS = 4 * LOADED_HEADS;
/** The limit for long keys. A flush holds a few copies of each. */
const LOADED_KEY_BYTES = 32 << 20;
/** Takes 8 MB. With more keys, the filter saves fewer lookups. */
const FILTERED_KEYS = 6_250_000;

export interface LoadOptions {
  readonly blockKeys: number;
  /** The memory that the process may use. Default: little. */
  readonly memoryBytes?: number | undefined;
}

export class IndexLoader {
  /** The caller sets the heads of entries from `touch` in its active layer. */
  readonly heads: Heads;
  readonly #writer: BackendWriter;
  readonly #index: IndexWriter;
  /**
   * Most keys come only once. Without a filter, each would read a block of the oldest run to find nothing.
   */
  readonly #seen = emptyFilter(FILTERED_KEYS);
  readonly #maxHeads: number;
  /** Since the last flush. */
  #newKeys = 0;

  /** The index must be empty. */
  constructor(reader: BackendReader, writer: BackendWriter, { blockKeys, memoryBytes = 0 }: LoadOptions) {
    this.#maxHeads = Math.max(LOADED_HEADS, Math.min(memoryBytes / MEMORY_BYTES_PER_HEAD, MAX_HEADS));
    this.heads = new Heads(reader, DEFAULT_LIMITS.headCacheBytes);
    this.heads.active.beginLoad(LOADED_HEADS);
    this.#writer = writer;
    this.#index = new IndexWriter(blockKeys);
  }

  /** Finds or creates the key's entry in the active layer. */
  touch(key: Uint8Array): number {
    const hash = filterHash(key, key.length);
    if (mayContain(this.#seen, hash)) return this.heads.touch(key);
    addToFilter(this.#seen, hash);
    this.#newKeys++;
    return this.heads.active.add(key, null);
  }

  get needsFlush(): boolean {
    const { dirtyCount, keyBytes } = this.heads.active;
    return this.#newKeys >= LOADED_HEADS || dirtyCount >= this.#maxHeads || keyBytes >= LOADED_KEY_BYTES;
  }

  flush(watermark: number): void {
    const { block } = encodeHeads(this.heads.beginFlush(0), EMPTY, Number.POSITIVE_INFINITY);
    // An open snapshot would keep all the pages that the merges free from being used again.
    this.heads.reader.refresh();
    let manifest = this.#write((transaction) => this.#index.flush(transaction, [block], watermark));
    // Compacted tombstones are left to the running store.
    while (hasMergeWork(manifest, -1))
      manifest = this.#write((transaction) =>
        this.#index.merge(transaction, { maxKeys: DEFAULT_LIMITS.mergeSliceKeys }),
      );
    this.heads.adopt(manifest);
    this.heads.endFlush();
    this.#newKeys = 0;
    this.heads.active.beginLoad(LOADED_HEADS);
  }

  #write(step: (transaction: BackendTransaction) => Manifest): Manifest {
    let manifest!: Manifest;
    this.#writer.write((transaction) => {
      manifest = step(transaction);
    });
    return manifest;
  }
}
