/** Appends one segment to a run (see `run.ts`). */
import type { BackendTransaction } from '../backend/backend.ts';
import { RUNS } from '../format/tables.ts';
import type { RunInfo } from '../rows/state.ts';
import { BlockWriter, Entry } from './block.ts';
import { buildFilter, filterHash } from './bloom-filter.ts';
import { ChecksumWriter, Slot } from './checksums.ts';
import { Part, ROW_BYTES, rowKey, writePart } from './rows.ts';

const RESTART_INTERVAL = 16;
/** Fences stay in memory, so a longer one has to stand for at least `RESTART_INTERVAL` keys. */
const LONG_FENCE_BYTES = 256;

export function emptyRun(id: number, level: number, filtered: boolean): RunInfo {
  return { id, level, filtered, segments: 0, entries: 0, delta: 0, bytes: 0, maxKeyBytes: 0 };
}

export class SegmentWriter {
  readonly #transaction: BackendTransaction;
  readonly run: RunInfo;
  readonly #blockKeys: number;
  readonly #block = new BlockWriter(RESTART_INTERVAL);
  readonly #fences = new BlockWriter(1);
  readonly #fence = new Entry();
  readonly #hashes: number[] = [];
  readonly #checksums = new ChecksumWriter();

  /** @param run is updated as entries are added */
  constructor(transaction: BackendTransaction, run: RunInfo, blockKeys: number) {
    this.#transaction = transaction;
    this.run = run;
    this.#blockKeys = blockKeys;
    this.#block.delta = run.delta;
  }

  /** Adds an entry whose key is greater than all others in the run. */
  add(entry: Entry): void {
    const block = this.#block;
    if (block.count === 0) this.#addFence(entry, entry.keyLength);
    else if (block.count >= this.#blockKeys || block.bytesWith(entry) > ROW_BYTES) {
      const fenceBytes = entry.sharedWith(block.last) + 1;
      if (fenceBytes <= LONG_FENCE_BYTES || block.count >= RESTART_INTERVAL) {
        this.#writeBlock();
        this.#addFence(entry, fenceBytes);
      }
    }
    block.add(entry);
    const run = this.run;
    run.entries++;
    run.maxKeyBytes = Math.max(run.maxKeyBytes, entry.keyLength);
    if (run.filtered) this.#hashes.push(filterHash(entry.key, entry.keyLength));
  }

  /** Writes the rest. Without entries there is no segment. */
  finish(): void {
    if (this.#block.count === 0) return;
    this.#writeBlock();
    const run = this.run;
    this.#writePart('fences', this.#fences.finish());
    if (run.filtered) this.#writePart('filter', buildFilter(this.#hashes));
    writePart(this.#transaction, run.id, run.segments, Part.checksums, this.#checksums.finish());
    run.delta = this.#block.delta;
    run.segments++;
  }

  #writePart(name: 'fences' | 'filter', bytes: Uint8Array): void {
    this.#checksums.set(Slot[name], bytes);
    writePart(this.#transaction, this.run.id, this.run.segments, Part[name], bytes);
  }

  #addFence(entry: Entry, length: number): void {
    this.#fence.setKey(entry.key, 0, length);
    this.#fences.add(this.#fence);
  }

  #writeBlock(): void {
    const run = this.run;
    const bytes = this.#block.finish();
    const number = this.#fences.count - 1;
    run.bytes += bytes.length;
    this.#checksums.set(Slot.firstBlock + number, bytes);
    this.#transaction.put(RUNS, rowKey(run.id, run.segments, Part.block, number), bytes);
  }
}
