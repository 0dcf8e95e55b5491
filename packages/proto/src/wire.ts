/**
 * The wire format under the generated codecs: protobufjs's `Reader` and `Writer` with 64-bit integers as
 * `bigint`, nested messages bounded in depth, and one typed error for whatever cannot be decoded.
 *
 * Messages are plain objects. A decoded one has every field: scalars hold their zero, absent messages and
 * unset members of a oneof are `undefined`. To encode, name only the fields that matter. Unknown fields are
 * skipped.
 *
 * Buffer ownership: `bytes` fields of a decoded message are views into the bytes given to `decode`. Copy what
 * outlives them. `encode` returns bytes that are never overwritten, but their `ArrayBuffer` may be shared.
 *
 * As in Go's conversions, an integer that does not fit its field is cut to the field's width.
 *
 * The reader and writer here serve only `gen/messages.ts`. The package exports those of `wire-reader.ts` and
 * `wire-writer.ts`, for hand-written codecs.
 */
import protobuf from 'protobufjs/minimal.js';

export const EMPTY_BYTES = new Uint8Array(0);

/** Nesting limit, which protects the stack. etcd accepts 128 nested txns, and each costs two levels. */
export const MAX_DECODE_DEPTH = 320;

/**
 * What `encode` accepts for a message of type `T`: any subset of its fields, plain numbers for 64-bit fields,
 * and already encoded bytes for nested messages.
 */
export type Init<T> = { readonly [K in keyof T]?: InitField<T[K]> | undefined };
type InitField<V> = V extends Uint8Array
  ? V
  : V extends bigint
    ? bigint | number
    : V extends (infer E)[]
      ? readonly InitField<E>[]
      : V extends Map<infer K, infer E>
        ? ReadonlyMap<K, InitField<E>>
        : V extends object
          ? Init<V> | Uint8Array
          : V;

/** Encodes and decodes one message type. */
export interface Codec<T> {
  /** Fully qualified: `etcdserverpb.RangeRequest`. */
  readonly typeName: string;
  /** A message with every field at its zero. */
  empty(): T;
  encode(message: Init<T>): Uint8Array;
  /** @throws DecodeError if the bytes are not a valid message */
  decode(bytes: Uint8Array): T;
  /** Merges the fields in `[reader.pos, end)` into `target`: for generated code. @internal */
  readonly read: (target: T, reader: CodecReader, end: number, depth: number) => void;
}

/** A generated codec was given invalid bytes. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError';
  /** TOO_DEEP: nested beyond `MAX_DECODE_DEPTH`. MALFORMED: truncated, or a bad length, tag or string. */
  readonly code: 'TOO_DEEP' | 'MALFORMED';

  constructor(code: 'TOO_DEEP' | 'MALFORMED', message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export function tooDeep(): never {
  throw new DecodeError('TOO_DEEP', `messages nested deeper than ${MAX_DECODE_DEPTH} levels`);
}

/** protobufjs's reader with `bigint` integers and bounded sub-messages. @internal */
export class CodecReader extends protobuf.Reader {
  bigInt64(): bigint {
    return BigInt.asIntN(64, this.#varint64());
  }

  bigUint64(): bigint {
    return this.#varint64();
  }

  /** A string that must be valid UTF-8, as proto3 demands. */
  text(): string {
    return this.stringVerify();
  }

  /** Reads a length prefix and returns the bounds-checked end of its block. */
  blockEnd(): number {
    const length = this.size();
    const end = this.pos + length;
    if (end > this.len) throw new DecodeError('MALFORMED', 'length points past the end');
    return end;
  }

  /** Reads one nested message, into `target` when the field came before (proto3 merges them). */
  message<T>(target: T | undefined, codec: Codec<T>, depth: number): T {
    const message = target ?? codec.empty();
    const end = this.blockEnd();
    const outerEnd = this.len;
    this.len = end;
    codec.read(message, this, end, depth - 1);
    this.len = outerEnd;
    return message;
  }

  /** Reads one entry of a map from string to message: a message with the fields key = 1 and value = 2. */
  mapEntry<T>(depth: number, codec: Codec<T>): { key: string; value: T } {
    const end = this.blockEnd();
    const outerEnd = this.len;
    this.len = end;
    let key = '';
    let value = codec.empty();
    while (this.pos < end) {
      const tag = this.tag();
      if (tag === 10) key = this.text();
      else if (tag === 18) value = this.message(undefined, codec, depth - 1);
      else this.skipType(tag & 7, 0, tag >>> 3);
    }
    this.len = outerEnd;
    return { key, value };
  }

  /** Up to seven bytes fit in a double, so small values avoid bigint arithmetic. */
  #varint64(): bigint {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 7; i++) {
      const byte = this.#byte();
      value += (byte & 127) * scale;
      if (byte < 128) return BigInt(value);
      scale *= 128;
    }
    let high = 0;
    for (let i = 0; i < 3; i++) {
      const byte = this.#byte();
      high |= (byte & 127) << (7 * i);
      if (byte < 128) return BigInt.asUintN(64, (BigInt(high) << 49n) | BigInt(value));
    }
    throw new DecodeError('MALFORMED', 'varint longer than ten bytes');
  }

  #byte(): number {
    if (this.pos >= this.len) throw new DecodeError('MALFORMED', 'varint cut off');
    return this.buf[this.pos++] as number;
  }
}

/** Splits a `bigint` without allocating. */
const halves = new DataView(new ArrayBuffer(8));

/** The faster one needs Node's `Buffer`. @internal */
const BaseWriter = protobuf.util.Buffer ? protobuf.BufferWriter : protobuf.Writer;

/** protobufjs's writer with `bigint` integers and nested messages, given as fields or as bytes. @internal */
export class CodecWriter extends BaseWriter {
  /** The key of a field: `number << 3 | wire type`. */
  tag(value: number): this {
    this.uint32(value);
    return this;
  }

  bigInt64(value: bigint | number): this {
    return this.#varint64(value);
  }

  bigUint64(value: bigint | number): this {
    return this.#varint64(value);
  }

  message<T>(
    tag: number,
    value: Init<T> | Uint8Array,
    write: (message: Init<T>, writer: this) => void,
  ): this {
    this.uint32(tag);
    if (value instanceof Uint8Array) {
      this.bytes(value);
      return this;
    }
    this.fork();
    write(value, this);
    this.ldelim();
    return this;
  }

  /** Two's complement in 64 bits, seven at a time. */
  #varint64(value: bigint | number): this {
    if (typeof value === 'number' && value >= 0 && value <= 0xffffffff) {
      this.uint32(value);
      return this;
    }
    halves.setBigUint64(0, BigInt(value));
    this.uint64({ low: halves.getUint32(4), high: halves.getUint32(0), unsigned: true });
    return this;
  }
}

/** Builds a codec from the generated functions of one message type. @internal */
export function messageCodec<T>(
  typeName: string,
  empty: () => T,
  write: (message: Init<T>, writer: CodecWriter) => void,
  read: (target: T, reader: CodecReader, end: number, depth: number) => void,
): Codec<T> {
  return {
    typeName,
    empty,
    read,
    encode(message) {
      const writer = new CodecWriter();
      write(message, writer);
      return writer.finish();
    },
    decode(bytes) {
      // Unwrap a Buffer, so that decoded fields are always plain Uint8Arrays.
      const reader = new CodecReader(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength));
      const message = empty();
      try {
        read(message, reader, bytes.length, MAX_DECODE_DEPTH);
      } catch (error) {
        if (error instanceof DecodeError) throw error;
        throw new DecodeError('MALFORMED', `not a valid ${typeName}`, { cause: error });
      }
      return message;
    },
  };
}
