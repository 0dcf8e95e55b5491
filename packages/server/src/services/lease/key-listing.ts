/**
 * The keys of a lease, as the `keys` field of a `LeaseTimeToLiveResponse`.
 *
 * A lease can have a million keys, and reading them in one turn would cost an election. So they are read in
 * pages, each as of its own moment: a key that is attached or detached meanwhile may or may not be listed.
 */
import { ReadTooLargeError, type Store, successor } from '@quorate/mvcc';
import { EMPTY_BYTES, sizeDelimited, WireWriter } from '@quorate/proto';
import type { Steps } from '@quorate/runtime';

/** Takes about 2 ms. Kubernetes attaches at most 1,000 keys to a lease. */
const PAGE_KEYS = 1_024;
const KEYS_TAG = 0x2a;

/**
 * @param onGrowth gets the size so far, and ends the listing by throwing
 * @throws ReadTooLargeError once the pages exceed `maxBytes`
 */
export function* listKeys(
  store: Pick<Store, 'leaseKeys'>,
  id: bigint,
  maxBytes: number,
  onGrowth: (bytes: number) => void,
): Steps<Uint8Array[]> {
  const pages: Uint8Array[] = [];
  let heldBytes = 0;
  for (let low: Uint8Array = EMPTY_BYTES; ;) {
    const keys = store.leaseKeys(id, low, PAGE_KEYS);
    if (keys.length === 0) return pages;
    const bytes = keys.reduce((sum, key) => sum + sizeDelimited(key.length), 0);
    heldBytes += bytes;
    if (heldBytes > maxBytes) throw new ReadTooLargeError(heldBytes, maxBytes);
    onGrowth(heldBytes);
    const writer = new WireWriter(bytes);
    for (const key of keys) writer.delimited(KEYS_TAG, key);
    pages.push(writer.buffer);
    if (keys.length < PAGE_KEYS) return pages;
    low = successor(keys.at(-1)!);
    yield;
  }
}
