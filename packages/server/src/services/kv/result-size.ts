/** Guesses the size of a write's answer from the present state, so that memory can be reserved for it. */
import type { Store } from '@quorate/mvcc';
import { SMALL_BYTES } from '@quorate/runtime';
import type { RangeOperation, TxnStep } from '../../apply/operations.ts';
import { keyRange } from '../../apply/range.ts';
import { readsOf } from './answer-size.ts';

/** Looking a key up would slow every compare-and-swap. So while values are small, only a sample is. */
const SAMPLE_INTERVAL = 8;
/** After a large value, so many keys in a row are looked up. */
const LOOKUPS_AFTER_LARGE = 1_000;

export class ResultSizes {
  readonly #store: Pick<Store, 'rangeSync'>;
  #keys = 0;
  #dueLookups = 0;

  constructor(store: Pick<Store, 'rangeSync'>) {
    this.#store = store;
  }

  /** All branches of a txn count. @throws what reading the store does */
  expectedBytes(write: TxnStep): number {
    let bytes = 0;
    for (const read of readsOf(write, []))
      if (!read.countOnly && (read.rangeEnd.length > 0 || this.#isDue())) bytes += this.#bytesOf(read);
    if (bytes >= SMALL_BYTES) this.#dueLookups = LOOKUPS_AFTER_LARGE;
    return bytes;
  }

  #isDue(): boolean {
    if (this.#dueLookups === 0) return this.#keys++ % SAMPLE_INTERVAL === 0;
    this.#dueLookups--;
    return true;
  }

  /** It assumes that all records are like the first. */
  #bytesOf({ key, rangeEnd, limit, keysOnly }: RangeOperation): number {
    const { records, count } = this.#store.rangeSync({ ...keyRange(key, rangeEnd), revision: 0, limit: 1 });
    const [first] = records;
    if (first === undefined) return 0;
    const valueBytes = keysOnly ? 0 : (first.peekValue?.() ?? first.value).length;
    return (key.length + valueBytes) * Math.min(count, limit > 0 ? limit : count);
  }
}

/** An operation is decoded as views into its request, which are valid only during that turn. */
export function withOwnBytes<Value>(value: Value): Value {
  if (value instanceof Uint8Array) return Buffer.from(value) as Value;
  if (Array.isArray(value)) return value.map(withOwnBytes) as Value;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, withOwnBytes(part)])) as Value;
}
