/** The leases that a leader's unapplied entries may end. All others can be renewed while applying lags. */
import { type Entry, EntryType } from '@quorate/raft';
import { leaseEndedBy } from '../apply/entry-codec.ts';

export class PendingRevocations {
  /** The index of the last such entry, by lease id. */
  readonly #indexes = new Map<bigint, number>();
  #term = 0;
  /** That of the first entry of this term. Earlier ones were not seen here. */
  #firstIndex = Number.POSITIVE_INFINITY;

  /** Call this with everything that the member appends as the leader. */
  appended(entries: readonly Entry[]): void {
    for (const { index, term, type, data } of entries) {
      if (term !== this.#term) {
        this.#term = term;
        this.#firstIndex = index;
      }
      const id = type === EntryType.normal && data.length > 0 ? leaseEndedBy(data) : null;
      if (id !== null) this.#indexes.set(id, index);
    }
  }

  /** Whether an entry after `appliedIndex` may end the lease. Only a leader may ask. */
  mayEnd(id: bigint, appliedIndex: number): boolean {
    return appliedIndex < this.#firstIndex || (this.#indexes.get(id) ?? 0) > appliedIndex;
  }

  forgetUpTo(appliedIndex: number): void {
    for (const [id, index] of this.#indexes) if (index <= appliedIndex) this.#indexes.delete(id);
  }
}
