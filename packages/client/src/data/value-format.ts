/** Turns typed values into bytes and back. Anybody may have written a key, so both ways validate. */
import { type Bytes, equalBytes, toBytes } from '../base/bytes.ts';
import { is, type Rules } from '../base/check-options.ts';
import { InvalidValueError, type ValueIssue } from '../base/errors.ts';
import { decodeJson, decodeJsonVerbatim, encodeJson } from './json.ts';
import { Merge, MergeError, originsOf, type Path } from './merge.ts';
import { type Fields, fieldOf, isEqual, isPlain } from './shapes.ts';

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

export const FORMAT_RULES: Rules<CollectionOptions<unknown>> = {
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

const JSON_CODEC: Codec = { encode: encodeJson, decode: decodeJson };

/** The bytes to store, and the value that a reader will get from them. */
export interface Prepared<Value> {
  readonly bytes: Uint8Array;
  readonly value: Value;
}

/** A stored value that has been read in order to change it. */
export interface Draft<Value, Input> {
  readonly value: Value;
  /** Like `ValueFormat.prepare`, but what `input` has in common with `value` stays as it is stored. */
  prepare(input: Input): Promise<Prepared<Value>>;
}

/**
 * Its methods reject with an `InvalidValueError` that names `key`. They encode their input before they
 * return.
 */
export class ValueFormat<Value, Input = Value> {
  private readonly schema: Schema<Value, Input> | undefined;
  private readonly codec: Codec;

  constructor({ schema, codec = JSON_CODEC }: CollectionOptions<Value, Input>) {
    this.schema = schema;
    this.codec = codec;
  }

  async parse(key: string, bytes: Uint8Array): Promise<Value> {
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

  /**
   * Validates what a reader would get, since encoding can change a value: JSON turns a date into a string.
   */
  async prepare(key: string, input: Input): Promise<Prepared<Value>> {
    const bytes = this.encode(key, input);
    const given = { bytes, value: await this.parse(key, bytes) };
    // The schema's output has its defaults and lacks the fields that it strips, so that is what is stored,
    // unless a transformation would change or refuse it when it is read.
    return (this.schema && (await this.storedAs(key, given.value, given))) ?? given;
  }

  async draft(key: string, bytes: Uint8Array): Promise<Draft<Value, Input>> {
    // The program may change its copy in place.
    const [value, before] = [await this.parse(key, bytes), await this.parse(key, bytes)];
    const origins = originsOf(value, before);
    return {
      value,
      prepare: async (input) => {
        try {
          const merge = new Merge(this.decodeVerbatim(bytes), before, input, origins);
          return await this.prepareMerged(key, merge);
        } catch (error) {
          if (!(error instanceof MergeError)) throw error;
          throw new InvalidValueError(key, [{ message: error.message, path: error.path }]);
        }
      },
    };
  }

  private async prepareMerged(key: string, { result, changed, expected }: Merge): Promise<Prepared<Value>> {
    const bytes = this.encode(key, result);
    const given = { bytes, value: await this.parse(key, bytes) };
    if (this.schema === undefined) return given;
    for (const [path, part] of expected)
      if (!isEqual(partAt(given.value, path), part))
        throw new MergeError(
          path,
          'the schema changes this part when it moves or its array changes; use put',
        );
    const withOutputAt = (paths: readonly Path[]): unknown =>
      paths.reduce(
        (whole, path) => replace(whole, path, partAt(given.value, path)),
        this.decodeVerbatim(bytes),
      );
    // As in `prepare`, the changed parts are stored as the schema's output if that is possible.
    const normalized = await this.storedAs(key, withOutputAt(changed), given);
    if (normalized) return normalized;
    // Where input and output have different types, the program has clearly given the input. Where they have
    // the same, it has probably computed from the output, and the transformation would be applied twice.
    const merged = this.codec.decode(bytes);
    const unclear = changed.flatMap((path) =>
      transformed(partAt(merged, path), partAt(given.value, path), path),
    );
    if (unclear.length === 0 || (await this.storedAs(key, withOutputAt(unclear), given))) return given;
    throw new MergeError(
      unclear[0]!,
      'the schema does not round-trip: it transforms this part again each time that it is read; use put',
    );
  }

  /** `candidate` in place of `given`, or null unless a reader would get the same value from both. */
  private async storedAs(
    key: string,
    candidate: unknown,
    given: Prepared<Value>,
  ): Promise<Prepared<Value> | null> {
    try {
      const bytes = this.encode(key, candidate);
      const isSame = equalBytes(bytes, given.bytes) || isEqual(await this.parse(key, bytes), given.value);
      return isSame ? { bytes, value: given.value } : null;
    } catch {
      return null;
    }
  }

  private decodeVerbatim(bytes: Uint8Array): unknown {
    return this.codec === JSON_CODEC ? decodeJsonVerbatim(bytes) : this.codec.decode(bytes);
  }

  private encode(key: string, value: unknown): Uint8Array {
    if (value === undefined && this.codec === JSON_CODEC)
      throw new InvalidValueError(key, [{ message: 'it is undefined; a function of update must return it' }]);
    try {
      return toBytes(this.codec.encode(value));
    } catch (cause) {
      throw new InvalidValueError(key, [{ message: `it cannot be encoded: ${cause}` }], cause);
    }
  }
}

function partAt(value: unknown, path: Path): unknown {
  return path.reduce<unknown>(fieldOf, value);
}

/** Changes `whole` in place, unless the path is empty. */
function replace(whole: unknown, path: Path, part: unknown): unknown {
  if (path.length === 0) return part;
  const [parent, name] = [partAt(whole, path.slice(0, -1)) as Fields, path.at(-1)!];
  if (part === undefined) delete parent[name];
  else if (fieldOf(parent, name) !== undefined) parent[name] = part;
  return whole;
}

/** The places where a schema has made another number, text or boolean of one. */
function transformed(input: unknown, output: unknown, path: Path): Path[] {
  if (Array.isArray(input) || isPlain(input))
    return Object.entries(input).flatMap(([name, part]) =>
      transformed(part, fieldOf(output, name), [...path, name]),
    );
  return typeof input !== 'object' && typeof input === typeof output && input !== output ? [path] : [];
}
