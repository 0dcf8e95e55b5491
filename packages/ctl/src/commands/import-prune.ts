/** `import --prune`: deletes the keys under a prefix that the file lacks. */
import { type Client, compare, type KeyValue, op, prefix } from '@quorate/client/core';
import { inBatches } from '@quorate/client/tools';
import type { Listing } from '../output/listing.ts';
import { listChange } from './diff.ts';

export class Pruner {
  readonly #prefix: Uint8Array;
  /** The file's keys under the prefix, in hexadecimal. */
  readonly #wanted = new Set<string>();

  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
  }

  get wantsNothing(): boolean {
    return this.#wanted.size === 0;
  }

  keep(key: Uint8Array): void {
    if (Buffer.compare(key.subarray(0, this.#prefix.length), this.#prefix) === 0)
      this.#wanted.add(key.toHex());
  }

  /**
   * The stored keys that the file lacks. Call it before the import, and iterate afterwards: a key that is
   * written in between is somebody's new work, and is left out.
   */
  async surplus(client: Client, options: { keysOnly: boolean }): Promise<AsyncIterable<KeyValue>> {
    const range = prefix(this.#prefix);
    const wanted = this.#wanted;
    const { revision } = (await client.kv.range(range, { countOnly: true })).header;
    return (async function* () {
      for await (const kv of client.kv.scan(range, options))
        if (kv.modRevision <= revision && !wanted.has(kv.key.toHex())) yield kv;
    })();
  }
}

/** @returns how many keys there are */
export async function listSurplus(listing: Listing, surplus: AsyncIterable<KeyValue>): Promise<number> {
  let count = 0;
  for await (const { key, value } of surplus) {
    await listChange(listing, key, value, null);
    count++;
  }
  return count;
}

/** @returns how many keys were deleted */
export async function deleteSurplus(
  client: Client,
  surplus: AsyncIterable<KeyValue>,
  maxOps: number,
): Promise<number> {
  let count = 0;
  for await (const batch of inBatches(surplus, maxOps)) count += await deleteUnchanged(client, batch);
  return count;
}

/** @returns how many of the keys were deleted. One that has changed since it was read stays. */
async function deleteUnchanged(client: Client, kvs: readonly KeyValue[]): Promise<number> {
  const { succeeded } = await client.kv
    .txn()
    .if(...kvs.map(({ key, modRevision }) => compare.modRevision(key, '=', modRevision)))
    .do(...kvs.map(({ key }) => op.delete(key)))
    .commit();
  if (succeeded || kvs.length === 1) return succeeded ? kvs.length : 0;
  const counts = await Promise.all(kvs.map((kv) => deleteUnchanged(client, [kv])));
  return counts.reduce((sum, count) => sum + count);
}
