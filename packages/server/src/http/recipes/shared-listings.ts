/**
 * Lets the callers that one change of a service wakes share the work of reading, parsing and encoding it.
 *
 * Each caller still makes a linearizable read of the whole range with its own credentials, but only for the
 * number of records and the newest one's revision. Any put changes the second, and a delete alone the first.
 */
import { type ListingRead, type ListingReader, listedRange, readListing } from '@quorate/client/internal';
import type { Env } from '../../env.ts';

/** So no more is kept than the member can parse in this time. */
const KEEP_MS = 500;

export class SharedListings {
  readonly #env: Pick<Env, 'setTimer'>;
  readonly #reads = new Map<string, Promise<ListingRead>>();
  /** The JSON of each `Listing.instances`. */
  readonly #texts = new WeakMap<object, string>();

  constructor(env: Pick<Env, 'setTimer'>) {
    this.#env = env;
  }

  readonly read: ListingReader = async (kv, name, filter) => {
    const newest = { sortBy: 'mod', order: 'descend', limit: 1, keysOnly: true } as const;
    const { header, count, kvs } = await kv.range(listedRange(name), newest);
    const { revision } = header;
    const key = JSON.stringify([name, count, kvs[0]?.modRevision, filter.all, filter.tags]);
    const shared =
      this.#reads.get(key) ??
      this.#keep(key, readListing(kv, name, filter, { revision, serializable: true }));
    try {
      return { count, listing: { ...(await shared).listing, revision } };
    } catch {
      // The caller that began it may have gone, or its revision been compacted.
      return readListing(kv, name, filter);
    }
  };

  /** The result of any route as a line of JSON. Joining its parts would make a copy for each caller. */
  lineOf(result: object): string[] {
    if (!('instances' in result && Array.isArray(result.instances))) return [`${JSON.stringify(result)}\n`];
    const { instances, ...rest } = result;
    const text = this.#texts.get(instances) ?? JSON.stringify(instances);
    this.#texts.set(instances, text);
    return [`${JSON.stringify(rest).slice(0, -1)},"instances":`, text, '}\n'];
  }

  #keep(key: string, read: Promise<ListingRead>): Promise<ListingRead> {
    const forget = (): void => void this.#reads.delete(key);
    this.#reads.set(key, read);
    read.then(() => this.#env.setTimer(KEEP_MS, forget), forget);
    return read;
  }
}
