/**
 * The keys of a lease, as the `keys` field of a `LeaseTimeToLiveResponse`.
 *
 * A lease can have a million keys, and reading them in one turn would cost an election. So they are read in
 * pages, each as of its own moment: a key that is attached or detached meanwhile may or may not be listed.
 */
import { ReadTooLargeError, type SlicedWork, type Store, successor } from '@quorate/mvcc';
import { EMPTY_BYTES, sizeDelimited, WireWriter } from '@quorate/proto';

/** Takes about 2 ms. Kubernetes attaches at most 1,000 keys to a lease. */
const PAGE_KEYS = 1_024;
const KEYS_TAG = 0x2a;

export class KeyListing implements SlicedWork<Uint8Array[]> {
  #heldBytes = 0;
  readonly #store: Pick<Store, 'leaseKeys'>;
  readonly #id: bigint;
  readonly #maxBytes: number;
  readonly #onGrowth: (bytes: number) => void;
  readonly #pages: Uint8Array[] = [];
  #low: Uint8Array = EMPTY_BYTES;

  /** @param onGrowth gets the size so far, and ends the listing by throwing */
  constructor(
    store: Pick<Store, 'leaseKeys'>,
    id: bigint,
    maxBytes: number,
    onGrowth: (bytes: number) => void,
  ) {
    this.#onGrowth = onGrowth;
    this.#store = store;
    this.#id = id;
    this.#maxBytes = maxBytes;
  }

  /** @throws ReadTooLargeError once the pages exceed `maxBytes` */
  step(clockMs: () => number, deadlineMs: number): Uint8Array[] | null {
    do {
      const keys = this.#store.leaseKeys(this.#id, this.#low, PAGE_KEYS);
      this.#add(keys);
      if (keys.length < PAGE_KEYS) return this.#pages;
      this.#low = successor(keys.at(-1)!);
    } while (clockMs() < deadlineMs);
    return null;
  }

  #add(keys: readonly Uint8Array[]): void {
    const bytes = keys.reduce((sum, key) => sum + sizeDelimited(key.length), 0);
    if (bytes === 0) return;
    this.#heldBytes += bytes;
    if (this.#heldBytes > this.#maxBytes) throw new ReadTooLargeError(this.#heldBytes, this.#maxBytes);
    this.#onGrowth(this.#heldBytes);
    const writer = new WireWriter(bytes);
    for (const key of keys) writer.delimited(KEYS_TAG, key);
    this.#pages.push(writer.buffer);
  }
}
