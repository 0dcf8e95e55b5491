/**
 * Remembers which permissions cover all keys of a lease, so that each renewal need not read those keys again.
 *
 * Only positive results outlast a write. One can become false in two ways. Permissions change: the user gets
 * a new `KeyRanges`, since those are immutable. Or a key joins the lease, which takes a revision: the cache
 * checks that key, and starts afresh if the store is ever at a revision that it was not shown.
 */
import type { EventBatch, Store } from '@quorate/mvcc';
import { read } from '../operation/access.ts';
import type { KeyRanges } from './key-ranges.ts';
import { FIRST_BATCH_KEYS, scanLease } from './lease-scan.ts';

/** A full cache is emptied, which also disposes of leases that have ended. */
const MAX_LEASES = 32_768;
/** Permission sets per lease. Most leases have one user. */
const MAX_HOLDERS = 4;

export class LeaseCoverage {
  readonly #store: Pick<Store, 'leaseKeys' | 'revision'>;
  readonly #covering = new Map<bigint, readonly KeyRanges[]>();
  /** The revision at which `#covering` is true. */
  #revision = 0;

  constructor(store: Pick<Store, 'leaseKeys' | 'revision'>) {
    this.#store = store;
  }

  /** Whether every key of the lease is in `ranges`. Not for use inside a write transaction. */
  covers(ranges: KeyRanges, id: bigint): boolean {
    if (this.#revision !== this.#store.revision) this.clear();
    this.#revision = this.#store.revision;
    const known = this.#covering.get(id) ?? [];
    if (known.includes(ranges)) return true;
    const keyCount = scanLease(this.#store, ranges, id);
    if (keyCount === null) return false;
    // A lease this small is read about as fast as it is renewed.
    if (keyCount < FIRST_BATCH_KEYS) return true;
    if (this.#covering.size >= MAX_LEASES) this.clear();
    this.#covering.set(id, [ranges, ...known].slice(0, MAX_HOLDERS));
    return true;
  }

  /** Carries the results over to the next revision. */
  advance(batch: EventBatch): void {
    if (this.#covering.size === 0 || batch.revision !== this.#revision + 1) return;
    this.#revision = batch.revision;
    for (const event of batch.events) {
      if (event.type === 'delete') continue;
      const { record } = event;
      const known = this.#covering.get(record.lease);
      if (known?.some((ranges) => !ranges.covers(read(record.key)))) this.#covering.delete(record.lease);
    }
  }

  clear(): void {
    this.#covering.clear();
  }
}
