/** Typed values under a prefix. `value-format.ts` turns them into bytes and back. */
import { equalBytes, toBytes } from '../base/bytes.ts';
import { guarded } from '../base/call-hook.ts';
import { checkOptions, is } from '../base/check-options.ts';
import { InvalidValueError, localError } from '../base/errors.ts';
import { type AbortOptions, CALL_RULES, type CallOptions, callOptions } from '../base/options.ts';
import { allKeys, fromKey, keyAfter, oneKey } from '../base/range.ts';
import { type KeyValue, withBytes } from '../base/response.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { KeyPrefix } from '../kv/key-prefix.ts';
import type { Watch, WatchOptions } from '../watch/watch.ts';
import {
  COMMIT_RULES,
  type CommitOptions,
  LIFETIME_RULES,
  type Lifetime,
  Run,
  TRANSACT_RULES,
  type Transaction,
  type TransactOptions,
  transact,
} from './transact.ts';
import { type CollectionOptions, type Draft, FORMAT_RULES, ValueFormat } from './value-format.ts';
import { type Change, openView, toChange, type View } from './view.ts';

/** One value of a collection. */
export interface Item<Value> {
  /** Without the collection's prefix. */
  readonly key: string;
  readonly value: Value;
  /** The revision of its last change. */
  readonly revision: number;
}

/** The values of a collection that fit, in key order. */
export interface ItemList<Value> extends Array<Item<Value>> {
  /** One error for each key that is left out, because its value does not fit. */
  readonly invalid: InvalidValueError[];
}

export interface ScanOptions extends CallOptions {
  /** Begins behind this key, such as the last one that an earlier scan has given. */
  readonly after?: string | undefined;
  /** How many values one request reads. Default: 1,000. */
  readonly pageSize?: number;
  /** Is told of each value that does not fit, and the scan goes on. */
  readonly onInvalid?: ((error: InvalidValueError) => unknown) | undefined;
}

export interface UpdateOptions<Input> extends TransactOptions {
  /**
   * Is called instead of `change` if the stored value does not fit, and returns what replaces it. Without it,
   * the update fails then, since the value may be that of a newer program.
   */
  readonly repair?:
    | ((error: InvalidValueError, stored: KeyValue) => Input | null | Promise<Input | null>)
    | undefined;
}

/** A collection within one run of `transact`. It sees the writes of that run. */
export interface CollectionInTransaction<Value, Input = Value> {
  /** The value of a key, or null. @throws InvalidValueError if the stored value does not fit */
  get(key: string): Promise<Value | null>;
  /** All values. A key that another writer adds or removes is a conflict too. */
  list(): Promise<ItemList<Value>>;
  /**
   * Sets a key when the transaction commits, which fails with an `InvalidValueError` if the value does not
   * fit. If this run has read the key, only the differences are stored, and the key keeps its lease, as in
   * `update`. To replace it whole, `delete` it first.
   */
  put(key: string, input: Input, options?: Lifetime): void;
  /** Deletes a key when the transaction commits. */
  delete(key: string): void;
}

const RULES = {
  put: { ...LIFETIME_RULES, ...COMMIT_RULES, ...CALL_RULES },
  delete: { ...COMMIT_RULES, ...CALL_RULES },
  scan: { after: is.string, pageSize: is.integer, onInvalid: is.function, ...CALL_RULES },
  update: { repair: is.function, ...TRANSACT_RULES },
  watch: { startRevision: is.integer, signal: is.signal },
};

/** Typed values under a prefix. Their keys are given and returned without it. */
export class Collection<Value, Input = Value> {
  readonly #keys: Keyspace;
  readonly #format: ValueFormat<Value, Input>;
  readonly #inRuns = new WeakMap<Run, InRun<Value, Input>>();

  /** @internal */
  constructor(keys: Keyspace, options: CollectionOptions<Value, Input>) {
    this.#keys = keys;
    this.#format = new ValueFormat(checkOptions(options, FORMAT_RULES));
  }

  /** The value of a key, or null. @throws InvalidValueError if the stored value does not fit */
  async get(key: string, options: CallOptions = {}): Promise<Value | null> {
    const kv = await this.#keys.kv.get(key, callOptions(options));
    return kv && this.#read(kv);
  }

  /**
   * Replaces the whole value. To change a part of it, use `update`.
   * @returns the value as `get` will give it
   * @throws InvalidValueError if it does not fit; nothing is written then
   */
  async put(key: string, input: Input, options: Lifetime & CommitOptions & CallOptions = {}): Promise<Value> {
    const { onCommit, ...rest } = checkOptions(options, RULES.put);
    const { bytes, value } = await this.#format.prepare(key, input);
    const { header } = await this.#keys.kv.put(key, bytes, rest);
    guarded(() => onCommit?.(header.revision));
    return value;
  }

  /** @returns whether the key existed */
  async delete(key: string, options: CommitOptions & CallOptions = {}): Promise<boolean> {
    const { onCommit, ...call } = checkOptions(options, RULES.delete);
    const { header, deleted } = await this.#keys.kv.delete(toBytes(key), call);
    guarded(() => onCommit?.(header.revision));
    return deleted > 0;
  }

  /** All values as of one revision, in key order. Those that do not fit are in the list's `invalid`. */
  async list(options: CallOptions = {}): Promise<ItemList<Value>> {
    return listOf(this.#keys.kv.scan(allKeys(), callOptions(options)), (kv) => this.#read(kv));
  }

  /**
   * Like `list`, but it reads page by page, so the collection need not fit into memory. A value that does not
   * fit ends it with an `InvalidValueError`, unless `onInvalid` takes that error.
   */
  async *scan(options: ScanOptions = {}): AsyncGenerator<Item<Value>, void, void> {
    const { after, onInvalid, ...rest } = checkOptions(options, RULES.scan);
    const range = after === undefined ? allKeys() : fromKey(keyAfter(toBytes(after)));
    for await (const kv of this.#keys.kv.scan(range, rest)) {
      const value = await orInvalid(this.#read(kv));
      if (!(value instanceof InvalidValueError)) yield { key: kv.name, value, revision: kv.modRevision };
      else if (onInvalid === undefined) throw value;
      else await onInvalid(value);
    }
  }

  /**
   * Stores what `change` makes of a value, and calls `change` again if another writer was faster. Null stands
   * for a key that does not exist, in both directions. The key keeps its lease or TTL, and the parts that
   * `change` leaves alone stay as they are stored, also those that the schema does not know.
   * @returns the new value
   * @throws InvalidValueError if the old or the new value does not fit, or if the schema would transform a
   *   changed part twice
   */
  async update(
    key: string,
    change: (current: Value | null) => Input | null | Promise<Input | null>,
    options: UpdateOptions<Input> = {},
  ): Promise<Value | null> {
    const { repair, ...rest } = checkOptions(options, RULES.update);
    const work = async (tx: Transaction): Promise<Value | null> => {
      const kv = await tx.get(key);
      const draft = kv && (await orInvalid(this.#format.draft(key, kv.value)));
      const isInvalid = draft instanceof InvalidValueError;
      if (isInvalid && repair === undefined) throw draft;
      const input = await (isInvalid ? repair!(draft, kv!) : change(draft ? draft.value : null));
      if (input === null) {
        tx.delete(key);
        return null;
      }
      const { bytes, value } = await (draft && !isInvalid
        ? draft.prepare(input)
        : this.#format.prepare(key, input));
      tx.put(key, bytes, { ignoreLease: kv !== null });
      return value;
    };
    return transact(this.#keys, work, rest);
  }

  /**
   * This collection within a transaction.
   * @param tx the argument of `transact`, of this collection's client or of a namespace that contains it
   */
  in(tx: Transaction): CollectionInTransaction<Value, Input> {
    if (!(tx instanceof Run)) throw localError('INVALID_ARGUMENT', 'in takes the argument of transact');
    const { rpc, keyPrefix } = this.#keys;
    const { length } = tx.client.keyPrefix;
    if (tx.client.rpc !== rpc || !equalBytes(keyPrefix.subarray(0, length), tx.client.keyPrefix))
      throw localError(
        'INVALID_ARGUMENT',
        'the collection is outside the client or namespace of this transaction',
      );
    return this.#inRuns.getOrInsertComputed(
      tx,
      () => new InRun(tx, keyPrefix.subarray(length), this.#format),
    );
  }

  /**
   * Every change from now on, or from `startRevision`, as `client.watch` gives them. A value that does not
   * fit comes as a change of the type `invalid`, and the watch goes on.
   */
  watch(options: Pick<WatchOptions, 'startRevision' | 'signal'> = {}): CollectionWatch<Value> {
    const watch = this.#keys.watch(allKeys(), checkOptions(options, RULES.watch));
    const read = (kv: KeyValue) => orInvalid(this.#read(kv).then((value) => ({ value })));
    return {
      created: watch.created,
      cancel: () => watch.cancel(),
      async *[Symbol.asyncIterator]() {
        for await (const { type, kv } of watch.events())
          yield {
            ...toChange(kv.name, type === 'put' ? await read(kv) : undefined),
            revision: kv.modRevision,
          };
      },
      [Symbol.asyncDispose]: () => watch[Symbol.asyncDispose](),
    };
  }

  /**
   * Reads all values into memory, and keeps them up to date until the view is closed. The signal bounds only
   * the first reading.
   */
  view(options: AbortOptions = {}): Promise<View<Value>> {
    return openView(this.#keys, allKeys(), (kv) => this.#read(kv), options);
  }

  #read({ name, value }: KeyValue): Promise<Value> {
    return this.#format.parse(name, value);
  }
}

class InRun<Value, Input> implements CollectionInTransaction<Value, Input> {
  readonly #run: Run;
  /** What the collection's prefix adds to that of the transaction. */
  readonly #prefix: KeyPrefix;
  readonly #format: ValueFormat<Value, Input>;
  /** The latest reading of each key. */
  readonly #drafts = new Map<string, Draft<Value, Input>>();

  constructor(run: Run, prefix: Uint8Array, format: ValueFormat<Value, Input>) {
    this.#run = run;
    this.#prefix = new KeyPrefix(prefix);
    this.#format = format;
  }

  async get(key: string): Promise<Value | null> {
    const kv = await this.#run.get(this.#wholeKey(key));
    return kv && this.#read(key, kv.value);
  }

  async list(): Promise<ItemList<Value>> {
    const kvs = await this.#run.range(this.#prefix.range(allKeys()));
    const stripped = kvs.map((kv) => withBytes(kv, this.#prefix.strip(kv.key), kv.value));
    return listOf(stripped, ({ name, value }) => this.#read(name, value));
  }

  put(key: string, input: Input, options: Lifetime = {}): void {
    const [wholeKey, draft] = [this.#wholeKey(key), this.#drafts.get(key)];
    const { lease, ttlSec, ignoreLease } = checkOptions(options, LIFETIME_RULES);
    const keepsLease = draft !== undefined && (lease ?? ttlSec ?? ignoreLease) === undefined;
    const prepared = draft?.prepare(input) ?? this.#format.prepare(key, input);
    this.#run.putLater(
      wholeKey,
      prepared.then(({ bytes }) => bytes),
      keepsLease ? { ignoreLease: true } : options,
    );
  }

  delete(key: string): void {
    this.#drafts.delete(key);
    this.#run.delete(this.#wholeKey(key));
  }

  async #read(key: string, bytes: Uint8Array): Promise<Value> {
    const draft = await this.#format.draft(key, bytes);
    this.#drafts.set(key, draft);
    return draft.value;
  }

  #wholeKey(key: string): Uint8Array {
    return this.#prefix.range(oneKey(key)).key;
  }
}

async function listOf<Value>(
  kvs: Iterable<KeyValue> | AsyncIterable<KeyValue>,
  read: (kv: KeyValue) => Promise<Value>,
): Promise<ItemList<Value>> {
  const items: Item<Value>[] = [];
  const invalid: InvalidValueError[] = [];
  for await (const kv of kvs) {
    try {
      items.push({ key: kv.name, value: await read(kv), revision: kv.modRevision });
    } catch (error) {
      invalid.push(asInvalid(error));
    }
  }
  // It shows in a log only if there is something to show, so a list without errors equals a plain array.
  return Object.defineProperty(items, 'invalid', {
    value: invalid,
    enumerable: invalid.length > 0,
  }) as ItemList<Value>;
}

function orInvalid<T>(reading: Promise<T>): Promise<T | InvalidValueError> {
  return reading.catch(asInvalid);
}

/** @throws any other error */
function asInvalid(error: unknown): InvalidValueError {
  if (error instanceof InvalidValueError) return error;
  throw error;
}

/** The changes of a collection, each with its revision. */
export interface CollectionWatch<Value>
  extends AsyncIterable<Change<Value> & { readonly revision: number }>,
    Pick<Watch, 'created' | 'cancel'>,
    AsyncDisposable {}
