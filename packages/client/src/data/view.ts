/** Keys in memory that follow the store. `reflector.ts` keeps them up to date. */
import type { Bytes } from '../base/bytes.ts';
import { checkOptions } from '../base/check-options.ts';
import {
  asClientError,
  type ClientError,
  forCaller,
  type InvalidValueError,
  localError,
} from '../base/errors.ts';
import { ABORT_RULES, type AbortOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { copyRange, type KeyRange, type KeySelector } from '../base/range.ts';
import type { KeyValue } from '../base/response.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { RpcClient } from '../rpc/rpc-client.ts';
import { Reflector } from './reflector.ts';
import {
  type Backlog,
  type Decode,
  type Entry,
  isSame,
  type Listing,
  readValue,
  ViewContent,
} from './view-content.ts';

/**
 * A key's new state. Only a collection reports `invalid`, for a stored value that does not fit its schema.
 */
export type Change<Value> =
  | { readonly type: 'put'; readonly key: string; readonly value: Value }
  | { readonly type: 'delete'; readonly key: string; readonly value: null }
  | ([Value] extends [KeyValue]
      ? never
      : {
          readonly type: 'invalid';
          readonly key: string;
          readonly value: null;
          readonly error: InvalidValueError;
        });

/**
 * Keys in memory that follow the store. Their values are frozen, since all readers share them. Iterating
 * gives the keys and their values in key order, as they were when the loop began, and leaves out those in
 * `invalid`.
 *
 * Once the view has ended, a read throws its `error`, or CLOSED after `close`.
 */
export interface View<Value = KeyValue>
  extends Iterable<[key: string, value: Value]>,
    Disposable,
    AsyncDisposable {
  /** The number of keys, including those in `invalid`. */
  readonly size: number;
  /** In a collection, one error for each key whose value does not fit, in key order. */
  readonly invalid: InvalidValueError[];
  /** The store held exactly this content at this revision. */
  readonly revision: number;
  /**
   * True while the content may be old: without a connection, and when the cluster has not confirmed it for
   * five seconds. The last content stays readable meanwhile. It is also true after the view has ended.
   */
  readonly stale: boolean;
  /** Why the view has ended, such as a revoked permission. It is null while it runs, and after `close`. */
  readonly error: ClientError | null;
  /**
   * The value of a key, or null. It takes the whole key, as `kv.get` does.
   * @throws InvalidValueError in a collection, if that key's value does not fit
   */
  get(key: Bytes): Value | null;
  /** Whether the key exists. */
  has(key: Bytes): boolean;
  /**
   * Resolves once the view has every write that was acknowledged before this call, to any client. So the next
   * reads are linearizable. Concurrent callers share their requests. It fails like a read if that takes
   * longer than `callTimeoutMs`, and the view goes on.
   */
  sync(options?: AbortOptions): Promise<void>;
  /**
   * The differences from now on. Each has been applied when it is yielded, and a slow reader gets only the
   * latest state of a key. It ends with the view, and throws its `error`.
   */
  changes(): AsyncIterableIterator<Change<Value> & { readonly previous: Value | null }>;
  /** Stops following the store. */
  close(): void;
}

/** @internal The first listing fails like any call, so that a wrong address or permission is noticed. */
export async function openView<Value>(
  client: Keyspace,
  selector: KeySelector,
  decode: Decode<Value>,
  options: AbortOptions,
): Promise<View<Value>> {
  const { signal } = checkOptions(options, ABORT_RULES);
  const view = new LiveView(client, copyRange(selector), decode);
  await view.start(signal);
  return view;
}

class LiveView<Value> implements View<Value> {
  static {
    printable(LiveView.prototype, ['revision', 'stale', 'entries']);
  }

  error: ClientError | null = null;
  readonly #rpc: RpcClient;
  readonly #content: ViewContent<Value>;
  readonly #reflector: Reflector<Value>;
  readonly #closing = new AbortController();
  /** What a read throws once the view has ended. */
  #refusal: ClientError | null = null;
  /** Settles with the last round of `sync` that has been asked for. */
  #lastRound: Promise<unknown> = Promise.resolve();
  /** The round that has not begun. A caller cannot join one that has: its read may miss an earlier write. */
  #nextRound: Promise<void> | null = null;

  constructor(client: Keyspace, range: KeyRange, decode: Decode<Value>) {
    this.#rpc = client.rpc;
    this.#content = new ViewContent(decode);
    this.#reflector = new Reflector(client, range, this.#content, this.#closing.signal);
  }

  get size(): number {
    return this.#readable().entries.size;
  }

  get invalid(): InvalidValueError[] {
    return [...this.#readable().invalid.values(({ error }) => error!)];
  }

  get revision(): number {
    return this.#reflector.revision;
  }

  get stale(): boolean {
    return this.#refusal !== null || this.#reflector.isStale;
  }

  /** For printing, which neither an invalid value nor the end of the view must fail. */
  get entries(): Record<string, unknown> {
    const entries = this.#refusal ? [] : [...this.#content.listing.entries.values()];
    return Object.fromEntries(entries.map((entry) => [entry.name, entry.error?.message ?? readValue(entry)]));
  }

  get(key: Bytes): Value | null {
    const entry = this.#readable().find(key);
    if (entry === undefined) return null;
    if (entry.error) throw entry.error;
    return readValue(entry);
  }

  has(key: Bytes): boolean {
    return this.#readable().find(key) !== undefined;
  }

  [Symbol.iterator](): Iterator<[string, Value]> {
    return this.#readable().valid.values(toPair);
  }

  async sync(options: AbortOptions = {}): Promise<void> {
    const { signal } = checkOptions(options, ABORT_RULES);
    this.#readable();
    if (this.#nextRound === null) {
      this.#nextRound = this.#lastRound.then(() => this.#runRound());
      this.#lastRound = this.#nextRound.catch(() => {});
    }
    try {
      await this.#rpc.waitFor(this.#nextRound, 'the sync of the view', signal);
    } catch (error) {
      throw forCaller(this.#refusal ?? asClientError(error));
    }
  }

  /**
   * Not a generator, which would subscribe only at its first `next`, and could not be left while it waits.
   */
  changes(): ReturnType<View<Value>['changes']> {
    const { backlogs } = this.#content;
    const backlog: Backlog<Value> = new Map();
    const waiting: (() => void)[] = [];
    const wake = (): void => {
      for (const resolve of waiting.splice(0)) resolve();
    };
    backlogs.set(backlog, wake);
    // The keys to report next, in reverse. Finding a map's first key costs more with each one deleted.
    let ids: string[] = [];
    const iterator: ReturnType<View<Value>['changes']> = {
      [Symbol.asyncIterator]: () => iterator,
      next: async () => {
        while (backlogs.has(backlog)) {
          while (backlog.size > 0) {
            if (ids.length === 0) ids = [...backlog.keys()].reverse();
            const id = ids.pop()!;
            const [before, now] = [backlog.get(id), this.#content.listing.entries.get(id)];
            if (!backlog.delete(id) || isSame(before, now)) continue;
            const change = toChange((now ?? before)!.name, now && (now.error ?? { value: readValue(now) }));
            return { value: { ...change, previous: before ? readValue(before) : null } };
          }
          if (this.error) throw this.error;
          if (this.#refusal) break;
          await new Promise<void>((resolve) => waiting.push(resolve));
        }
        return { done: true, value: undefined };
      },
      return: async () => {
        backlogs.delete(backlog);
        wake();
        return { done: true, value: undefined };
      },
    };
    return iterator;
  }

  close(): void {
    this.#refusal ??= this.error ?? localError('CLOSED', 'the view is closed');
    this.#closing.abort();
    for (const wake of this.#content.backlogs.values()) wake();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }

  /** @param signal bounds only the first listing */
  async start(signal: AbortSignal | undefined): Promise<void> {
    await this.#reflector.list(signal === undefined ? {} : { signal });
    this.#reflector.run().catch((error: unknown) => {
      if (this.#refusal === null) this.error = asClientError(error);
      this.close();
    });
  }

  #readable(): Listing<Value> {
    if (this.#refusal) throw forCaller(this.#refusal);
    return this.#content.listing;
  }

  #runRound(): Promise<void> {
    this.#nextRound = null;
    return this.#reflector.catchUp();
  }
}

function toPair<Value>(entry: Entry<Value>): [string, Value] {
  return [entry.name, readValue(entry)];
}

/** @internal @param now undefined if the key was deleted */
export function toChange<Value>(
  key: string,
  now: { readonly value: Value } | InvalidValueError | undefined,
): Change<Value> {
  if (now === undefined) return { type: 'delete', key, value: null };
  if (now instanceof Error) return { type: 'invalid', key, value: null, error: now } as Change<Value>;
  return { type: 'put', key, value: now.value };
}
