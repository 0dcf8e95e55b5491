/**
 * The keys of gets that wait for `confirmRead`. They are answered in a row, so the store can prefetch them
 * together, as it does for a run of puts.
 */
import type { Store } from '@quorate/mvcc';

const GROUP_KEYS = 32;

export class WaitingKeys {
  readonly #store: Pick<Store, 'prefetch'>;
  #group: Uint8Array[] = [];

  constructor(store: Pick<Store, 'prefetch'>) {
    this.#store = store;
  }

  /** @returns the key's group, for `prefetch` */
  add(key: Uint8Array): Uint8Array[] {
    if (this.#group.length === GROUP_KEYS) this.#group = [];
    this.#group.push(key);
    return this.#group;
  }

  /** Call it before each get is answered. Only the first of a group finds work to do. */
  prefetch(group: Uint8Array[]): void {
    if (group === this.#group) this.#group = [];
    if (group.length > 1) this.#store.prefetch(group.splice(0));
  }
}
