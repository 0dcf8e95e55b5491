/**
 * A rolling 64-bit hash over the effects of every applied entry.
 *
 *     hash(0) = 0                      hash(n) = fold(hash(n-1), term, refusal, what changed)
 *
 * Members that applied the same entries with the same effects have the same hash at the same index. A
 * difference persists, so one comparison covers the whole history. `state-monitor.ts` does the comparing;
 * docs/decisions/0008-state-hash.md has the costs.
 *
 * Each changed record contributes its key, revisions, version, lease and value. Long records are only
 * sampled, since the WAL's checksums already cover the client's bytes. The hash is not cryptographic.
 *
 * Every flush stores the hash atomically with the state, so restarts and snapshots carry it on. Big endian:
 *
 *     applied index (8)   since (8): the index where hashing began, normally 0   hash (8)
 *
 * A store without this row starts hashing at its applied index.
 */
import type { EventBatch, Store } from '@quorate/mvcc';
import type { ErrorCode } from '@quorate/proto';

/** Two hashes are comparable if their `index` and `since` are equal. */
export interface StateHashAt {
  readonly index: number;
  readonly since: number;
  readonly hash: bigint;
}

const TABLE = 'state-hash';
const KEY = Buffer.from('hash');
const ROW_BYTES = 24;
/** Past hashes kept for comparison with members that are behind or ahead. */
const HISTORY_LENGTH = 8_192;
/** Records up to twice this are hashed whole. */
const EDGE_BYTES = 96;
const SAMPLES = 32;

type HashStore = Pick<Store, 'appliedIndex' | 'getMeta'>;

export class StateHash {
  #index = 0;
  #since = 0;
  #high = 0;
  #low = 0;
  /** The hash of each remembered index, in slot `index % HISTORY_LENGTH`. */
  readonly #history = new DataView(new ArrayBuffer(8 * HISTORY_LENGTH));
  /** First index that is remembered. */
  #historyStart = 0;
  /** Consecutive events mostly lie in the same chunk of the memtable, so they share a view. */
  #viewed: Uint8Array | null = null;
  #view: DataView = this.#history;

  /** Loads the stored hash. Call at start-up, and after a snapshot has replaced the store. */
  reload(store: HashStore): void {
    const row = store.getMeta(TABLE, KEY);
    const view = row === null ? null : new DataView(row.buffer, row.byteOffset, row.byteLength);
    const { appliedIndex } = store;
    const fits = view?.byteLength === ROW_BYTES && Number(view.getBigUint64(0)) === appliedIndex;
    this.#index = appliedIndex;
    this.#since = fits ? Number(view.getBigUint64(8)) : appliedIndex;
    this.#high = fits ? view.getUint32(16) | 0 : 0;
    this.#low = fits ? view.getUint32(20) | 0 : 0;
    this.#historyStart = appliedIndex;
    this.#record();
  }

  /** The row to flush, as of the last entry that was folded in. */
  row(): { readonly table: string; readonly key: Uint8Array; readonly value: Uint8Array } {
    const value = Buffer.alloc(ROW_BYTES);
    value.writeBigUInt64BE(BigInt(this.#index), 0);
    value.writeBigUInt64BE(BigInt(this.#since), 8);
    value.writeInt32BE(this.#high, 16);
    value.writeInt32BE(this.#low, 20);
    return { table: TABLE, key: KEY, value };
  }

  /** Folds in the changes, or the refusal, of the entry at `index`. */
  fold(index: number, term: number, refusal: ErrorCode | null, batch: EventBatch | null): void {
    this.#index = index;
    this.#mix(term | 0);
    if (refusal !== null) for (let at = 0; at < refusal.length; at++) this.#mix(refusal.charCodeAt(at));
    if (batch !== null) for (const event of batch.events) event.peek(this.#mixBytes);
    this.#record();
  }

  get now(): StateHashAt {
    return this.at(this.#index)!;
  }

  /** Null if `index` is not applied yet or has left the history. */
  at(index: number): StateHashAt | null {
    if (index > this.#index || index < this.#historyStart || index <= this.#index - HISTORY_LENGTH)
      return null;
    return { index, since: this.#since, hash: this.#history.getBigUint64(8 * (index % HISTORY_LENGTH)) };
  }

  #record(): void {
    const at = 8 * (this.#index % HISTORY_LENGTH);
    this.#history.setInt32(at, this.#high);
    this.#history.setInt32(at + 4, this.#low);
  }

  /** Two multiply-rotate lanes with different constants, mixed into each other. */
  #mix(word: number): void {
    let high = Math.imul(this.#high ^ word, 0x85ebca6b);
    high = (high << 13) | (high >>> 19);
    let low = Math.imul((this.#low + word) | 0, 0xc2b2ae35);
    low = (low << 17) | (low >>> 15);
    this.#high = (high + low) | 0;
    this.#low = low ^ (high >>> 7);
  }

  readonly #mixBytes = (bytes: Uint8Array, start: number, end: number): void => {
    if (bytes !== this.#viewed) {
      this.#viewed = bytes;
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    }
    const view = this.#view;
    this.#mix(end - start);
    const middle = end - start - 2 * EDGE_BYTES;
    if (middle <= 0) {
      this.#mixRun(view, start, end, 4);
      return;
    }
    this.#mixRun(view, start, start + EDGE_BYTES, 4);
    this.#mixRun(view, start + EDGE_BYTES, end - EDGE_BYTES, Math.max(4, Math.ceil(middle / SAMPLES)));
    this.#mixRun(view, end - EDGE_BYTES, end, 4);
  };

  /** Hashes four bytes out of every `step`. `#mix` is inlined so that the lanes stay in registers. */
  #mixRun(view: DataView, from: number, to: number, step: number): void {
    let high = this.#high;
    let low = this.#low;
    let at = from;
    for (; at + 4 <= to; at += step) {
      const word = view.getInt32(at, true);
      let one = Math.imul(high ^ word, 0x85ebca6b);
      one = (one << 13) | (one >>> 19);
      let other = Math.imul((low + word) | 0, 0xc2b2ae35);
      other = (other << 17) | (other >>> 15);
      high = (one + other) | 0;
      low = other ^ (one >>> 7);
    }
    this.#high = high;
    this.#low = low;
    for (; at < to; at++) this.#mix(view.getUint8(at));
  }
}
