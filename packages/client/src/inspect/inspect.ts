/** Looks into the store: folders, history, space, search and load. */
import { type Bytes, copyBytes, toCount } from '../base/bytes.ts';
import { localError } from '../base/errors.ts';
import type { CallOptions } from '../base/options.ts';
import { copyRange, type KeySelector } from '../base/range.ts';
import type { RootKeyspace } from '../keyspace/keyspace.ts';
import { QUORATE } from '../rpc/own-service.ts';
import { type Child, type ChildrenOptions, children } from './children.ts';
import {
  type History,
  type HistoryOptions,
  history,
  type KeyVersion,
  type VersionsOptions,
  versions,
  versionsOfRange,
} from './history.ts';
import { type SearchOptions, type SearchResult, search } from './search.ts';
import { type Top, type TopOptions, top } from './top.ts';
import { type Usage, type UsageOptions, usage } from './usage.ts';

/**
 * Looks into the store. Against etcd, what cannot be known is null, and `revisionAt` and `top` fail with an
 * error for which `isUnsupported` is true.
 */
export class Inspect {
  readonly #client: RootKeyspace;

  /** @internal */
  constructor(client: RootKeyspace) {
    this.#client = client;
  }

  /** The keys and folders directly under `prefix`, in key order. The keys within a folder are not read. */
  children(prefix: Bytes, options: ChildrenOptions = {}): AsyncGenerator<Child, void, void> {
    return children(this.#client, copyBytes(prefix), options);
  }

  /** The latest versions of a key, also of a deleted one, with the time and the author of each. */
  async history(key: Bytes, options: HistoryOptions = {}): Promise<History> {
    return await history(this.#client, copyBytes(key), options);
  }

  /** All versions that the store still has of a key, or of the keys of a range, oldest first. */
  versions(selector: KeySelector, options: VersionsOptions = {}): AsyncGenerator<KeyVersion, void, void> {
    const range = copyRange(selector);
    return range.end.length === 0
      ? versions(this.#client, range.key, options)
      : versionsOfRange(this.#client, range, options);
  }

  /**
   * The revision that was current at `time`, to read the store as it was then.
   * @throws ClientError TIME_UNKNOWN if the history does not reach back so far
   */
  async revisionAt(time: Date, options: CallOptions = {}): Promise<number> {
    const timeMs = time.getTime();
    if (Number.isNaN(timeMs)) throw localError('INVALID_ARGUMENT', 'the time is an invalid date');
    return toCount((await this.#client.call(QUORATE.RevisionAt, { timeMs }, 'read', options)).revision);
  }

  /** What the keys under `prefix` take up: by child, by writer, and the largest keys. */
  async usage(prefix: Bytes, options: UsageOptions = {}): Promise<Usage> {
    return await usage(this.#client, copyBytes(prefix), options);
  }

  /**
   * The selected keys that have `text` in their name or value. One call looks at a bounded part of the range,
   * so call again with `from: next` until `next` is null.
   */
  async search(selector: KeySelector, text: string, options: SearchOptions = {}): Promise<SearchResult> {
    return await search(this.#client, copyRange(selector), text, options);
  }

  /** Counts the calls of all members for a while: by user, client, method, prefix and key. Needs root. */
  top(options: TopOptions = {}): Promise<Top> {
    return top(this.#client, options);
  }
}
