/** Builds the index of a database that nobody else uses yet, flushing and merging on the calling thread. */
import type { BackendReader, BackendTransaction, BackendWriter } from '../backend/backend.ts';
import { EMPTY } from '../bytes.ts';
import type { Manifest } from '../format/state.ts';
import { hasMergeWork } from '../lsm/merge-policy.ts';
import { DEFAULT_LIMITS } from '../options.ts';
import { Heads } from '../read/heads.ts';
import { encodeHeads } from './batches.ts';
import { IndexWriter } from './index-writer.ts';

/** Heads worth a flush. Nothing is replayed after a crash here, so only memory limits them. */
const LOADED_HEADS = 130_000;
/** The same for long keys. A flush holds a few copies of each. */
const LOADED_KEY_BYTES = 32 << 20;

export class IndexLoader {
  /** The caller sets heads in its active layer. */
  readonly heads: Heads;
  readonly #writer: BackendWriter;
  readonly #index: IndexWriter;

  constructor(reader: BackendReader, writer: BackendWriter, blockKeys: number) {
    this.heads = new Heads(reader, DEFAULT_LIMITS.headCacheBytes);
    this.heads.active.beginLoad(LOADED_HEADS);
    this.#writer = writer;
    this.#index = new IndexWriter(blockKeys);
  }

  get needsFlush(): boolean {
    const { dirtyCount, keyBytes } = this.heads.active;
    return dirtyCount >= LOADED_HEADS || keyBytes >= LOADED_KEY_BYTES;
  }

  flush(watermark: number): void {
    const { block } = encodeHeads(this.heads.beginFlush(0), EMPTY, Number.POSITIVE_INFINITY);
    let manifest = this.#write((transaction) => this.#index.flush(transaction, [block], watermark));
    // Compacted tombstones are left to the running store.
    while (hasMergeWork(manifest, -1))
      manifest = this.#write((transaction) => this.#index.merge(transaction, DEFAULT_LIMITS.mergeSliceKeys));
    this.heads.adopt(manifest);
    this.heads.endFlush();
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
