/**
 * Typed values under a prefix. Anybody may have written a key, so each value is validated when it is read.
 */
import { type Bytes, equalBytes, toBytes } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { InvalidValueError, type ValueIssue } from '../base/errors.ts';
import { type AbortOptions, CALL_RULES, type CallOptions, callOptions } from '../base/options.ts';
import { allKeys } from '../base/range.ts';
import type { KeyValue } from '../base/response.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Watch, WatchOptions } from '../watch/watch.ts';
import { LIFETIME_RULES, type Lifetime, type TransactOptions, transact } from './transact.ts';
import { type Change, openView, toChange, tryDecode, type View } from './view.ts';

/** A validator that implements Standard Schema, such as one of Zod, Valibot or ArkType. */
export interface Schema<Value, Input = Value> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Validation<Value> | Promise<Validation<Value>>;
    readonly types?: { readonly input: Input; readonly output: Value } | undefined;
  };
}

type Validation<Value> =
  { readonly value: Value; readonly issues?: undefined } | { readonly issues: readonly ValueIssue[] };

/** How a collection stores its values. */
export interface Codec {
  encode(value: unknown): Bytes;
  decode(bytes: Uint8Array): unknown;
}

export interface CollectionOptions<Value, Input = Value> {
  /**
   * Validates what is written and what is read. Without one, the type of the values is the caller's claim.
   */
  readonly schema?: Schema<Value, Input> | undefined;
  /** Default: JSON. */
  readonly codec?: Codec | undefined;
}

/** One value of a collection. */
export interface Item<Value> {
  /** Without the collection's prefix. */
  readonly key: string;
  readonly value: Value;
  /** The revision of its last change. */
  readonly revision: number;
}

const RULES: Rules<CollectionOptions<unknown>> = {
  schema: {
    expected: 'a Standard Schema validator',
    accepts: (value) =>
      is.function.accepts((value as Partial<Schema<unknown>> | null)?.['~standard']?.validate),
  },
  codec: {
    expected: 'an object with encode and decode',
    accepts: (value) =>
      is.function.accepts((value as Codec | null)?.encode) && is.function.accepts((value as Codec).decode),
  },
};

/** It drops a byte order mark, and refuses what is not UTF-8. */
const decoder = new TextDecoder('utf-8', { fatal: true });
const JSON_CODEC: Codec = {
  encode: (value) => JSON.stringify(value),
  decode: (bytes) => JSON.parse(decoder.decode(bytes)),
};

/** Typed values under a prefix. Their keys are given and returned without it. */
export class Collection<Value, Input = Value> {
  private readonly keys: Keyspace;
  private readonly schema: Schema<Value, Input> | undefined;
  private readonly codec: Codec;

  /** @internal */
  constructor(keys: Keyspace, options: CollectionOptions<Value, Input>) {
    const { schema, codec = JSON_CODEC } = checkOptions(options, RULES);
    this.keys = keys;
    this.schema = schema;
    this.codec = codec;
  }

  /** The value of a key, or null. @throws InvalidValueError if the stored value does not fit */
  async get(key: string, options: CallOptions = {}): Promise<Value | null> {
    const kv = await this.keys.kv.get(key, callOptions(options));
    return kv && this.read(kv);
  }

  /**
   * @returns the value as `get` will give it
   * @throws InvalidValueError if it does not fit; nothing is written then
   */
  async put(key: string, input: Input, options: Lifetime & CallOptions = {}): Promise<Value> {
    checkOptions(options, { ...LIFETIME_RULES, ...CALL_RULES });
    const { bytes, value } = await this.prepare(key, input);
    await this.keys.kv.put(key, bytes, options);
    return value;
  }

  /** @returns whether the key existed */
  async delete(key: string, options: CallOptions = {}): Promise<boolean> {
    return (await this.keys.kv.delete(toBytes(key), callOptions(options))).deleted > 0;
  }

  /**
   * All values as of one revision, in key order.
   * @throws InvalidValueError for the first that does not fit
   */
  async list(options: CallOptions = {}): Promise<Item<Value>[]> {
    const items: Item<Value>[] = [];
    for await (const kv of this.keys.kv.scan(allKeys(), callOptions(options)))
      items.push({ key: kv.name, value: await this.read(kv), revision: kv.modRevision });
    return items;
  }

  /**
   * Replaces a value with what `change` makes of it, and calls `change` again if another writer was faster.
   * Null stands for a key that does not exist, in both directions. The key keeps its lease or TTL.
   * @returns the new value
   */
  update(
    key: string,
    change: (current: Value | null) => Input | null | Promise<Input | null>,
    options: TransactOptions = {},
  ): Promise<Value | null> {
    return transact(
      this.keys,
      async (tx) => {
        const kv = await tx.get(key);
        const input = await change(kv && (await this.read(kv)));
        if (input === null) {
          tx.delete(key);
          return null;
        }
        const { bytes, value } = await this.prepare(key, input);
        tx.put(key, bytes, { ignoreLease: kv !== null });
        return value;
      },
      options,
    );
  }

  /**
   * Every change from now on, or from `startRevision`, as `client.watch` gives them. A value that does not
   * fit comes as a change of the type `invalid`, and the watch goes on.
   */
  watch(options: Pick<WatchOptions, 'startRevision' | 'signal'> = {}): CollectionWatch<Value> {
    const watch = this.keys.watch(
      allKeys(),
      checkOptions(options, { startRevision: is.integer, signal: is.signal }),
    );
    const read = (kv: KeyValue): Promise<Value> => this.read(kv);
    return {
      created: watch.created,
      cancel: () => watch.cancel(),
      async *[Symbol.asyncIterator]() {
        for await (const { type, kv } of watch.events()) {
          const now = type === 'put' ? await tryDecode(kv, read) : undefined;
          yield { ...toChange(kv.name, now), revision: kv.modRevision };
        }
      },
      [Symbol.asyncDispose]: () => watch[Symbol.asyncDispose](),
    };
  }

  /** Reads all values into memory, and keeps them up to date until the view is closed. */
  view(options: AbortOptions = {}): Promise<View<Value>> {
    return openView(this.keys, allKeys(), (kv) => this.read(kv), options);
  }

  private read({ name, value }: KeyValue): Promise<Value> {
    return this.parse(name, value);
  }

  private async parse(key: string, bytes: Uint8Array): Promise<Value> {
    const { schema, codec } = this;
    let result: Validation<Value>;
    try {
      const decoded = codec.decode(bytes);
      result =
        schema === undefined ? { value: decoded as Value } : await schema['~standard'].validate(decoded);
    } catch (cause) {
      throw new InvalidValueError(key, [{ message: String(cause) }], cause);
    }
    if (result.issues) throw new InvalidValueError(key, result.issues);
    return result.value;
  }

  private encode(key: string, value: unknown): Uint8Array {
    try {
      return toBytes(this.codec.encode(value));
    } catch (cause) {
      throw new InvalidValueError(key, [{ message: `it cannot be encoded: ${cause}` }], cause);
    }
  }

  /**
   * Validates what a reader would get, since encoding can change a value: JSON turns a date into a string.
   */
  private async prepare(key: string, input: Input): Promise<{ bytes: Uint8Array; value: Value }> {
    const given = this.encode(key, input);
    const value = await this.parse(key, given);
    if (this.schema === undefined) return { bytes: given, value };
    // The schema's output has its defaults and lacks the fields that it strips, so that is what is stored,
    // unless a transformation would change or refuse it when it is read.
    try {
      const bytes = this.encode(key, value);
      const isStable =
        equalBytes(bytes, given) || equalBytes(bytes, this.encode(key, await this.parse(key, bytes)));
      return { bytes: isStable ? bytes : given, value };
    } catch {
      return { bytes: given, value };
    }
  }
}

/** The changes of a collection, each with its revision. */
export interface CollectionWatch<Value>
  extends AsyncIterable<Change<Value> & { readonly revision: number }>,
    Pick<Watch, 'created' | 'cancel'>,
    AsyncDisposable {}
