/**
 * Reads protobuf's wire format from untrusted bytes, for hand-written decoders: hot messages, and messages in
 * etcd's files that have no generated codec.
 *
 * One reader walks one message; a nested message narrows `limit` until it ends. Every read checks the limit,
 * and the reader itself never recurses. Errors carry the texts of etcd 3.4's decoder, and the reader is as
 * lenient: excess bits of a tenth varint byte are dropped, and a group's end tag need not match its start.
 */
import { goName, schemaOf } from './schema.ts';

/** The bytes are not a valid message. */
export class WireError extends Error {
  override readonly name = 'WireError';
}

const EMPTY = new Uint8Array(0);

const VARINT = 0;
const FIXED64 = 1;
const LENGTH_DELIMITED = 2;
const START_GROUP = 3;
const END_GROUP = 4;
const FIXED32 = 5;

export class WireReader {
  readonly #buffer: Uint8Array;
  /** That of `buffer`, kept because the getter is a call into the runtime. */
  #memory: ArrayBufferLike | null = null;
  position = 0;
  /** End of the message being read: nothing is read at or after it. */
  limit: number;
  /** Halves of the last varint read. */
  #low = 0;
  #high = 0;

  constructor(buffer: Uint8Array) {
    this.#buffer = buffer;
    this.limit = buffer.length;
  }

  /** True while the current message has fields left. */
  get more(): boolean {
    return this.position < this.limit;
  }

  /**
   * Field number and wire type in one number, as `number << 3 | type`.
   * @param message name for the error texts
   */
  tag(message: string): number {
    const first = this.#buffer[this.position]!;
    if (first >= 8 && first < 0x80) {
      this.position++;
      if ((first & 7) === END_GROUP) throw endOfGroup(message);
      return first;
    }
    this.#varint();
    const fieldNumber = (this.#low >>> 3) | (this.#high << 29);
    const wireType = this.#low & 7;
    if (wireType === END_GROUP) throw endOfGroup(message);
    if (fieldNumber <= 0) {
      throw new WireError(`proto: ${message}: illegal tag ${fieldNumber} (wire type ${wireType})`);
    }
    return fieldNumber * 8 + wireType;
  }

  bool(): boolean {
    this.#varint();
    return (this.#low | this.#high) !== 0;
  }

  /** An enum value, truncated to a signed 32-bit integer. */
  enumeration(): number {
    this.#varint();
    return this.#low | 0;
  }

  /**
   * An int64 clamped to the safe integers, which preserves its order against every real revision or count.
   * Use `int64Exact` for values that must round-trip, such as ids.
   */
  int64(): number {
    this.#varint();
    return saturate(this.#low, this.#high);
  }

  int64Exact(): bigint {
    this.#varint();
    return this.#high === 0 ? BigInt(this.#low) : (BigInt(this.#high | 0) << 32n) | BigInt(this.#low);
  }

  uint64Exact(): bigint {
    return BigInt.asUintN(64, this.int64Exact());
  }

  /** A view of the bytes, valid as long as the reader's buffer. */
  bytes(): Uint8Array {
    const length = this.length();
    if (length === 0) return EMPTY;
    const start = this.position;
    this.position = start + length;
    this.#memory ??= this.#buffer.buffer;
    return new Uint8Array(this.#memory, this.#buffer.byteOffset + start, length);
  }

  /** Enters a nested message and returns the limit to pass to `leave`. */
  enter(): number {
    const length = this.length();
    const outer = this.limit;
    this.limit = this.position + length;
    return outer;
  }

  leave(outer: number): void {
    this.limit = outer;
  }

  /**
   * Handles a tag that the decoder has no case for: skips an unknown field.
   * @throws WireError if the message declares the field, since its wire type is then wrong
   */
  skipUnknown(tag: number, message: { readonly typeName: string }): void {
    const field = schemaOf(message.typeName).byNumber.get(Math.floor(tag / 8));
    if (field !== undefined) {
      throw new WireError(`proto: wrong wireType = ${tag & 7} for field ${goName(field.name)}`);
    }
    this.skip(tag);
  }

  /** Skips the value of the field whose tag was just read. */
  skip(tag: number): void {
    let depth = 0;
    let type = tag & 7;
    for (;;) {
      switch (type) {
        case VARINT:
          this.#varint();
          break;
        case FIXED64:
          this.#advance(8);
          break;
        case LENGTH_DELIMITED:
          this.#advance(this.length());
          break;
        case START_GROUP:
          depth++;
          break;
        case END_GROUP:
          depth--;
          break;
        case FIXED32:
          this.#advance(4);
          break;
        default:
          throw new WireError(`proto: illegal wireType ${type}`);
      }
      if (depth === 0) return;
      this.#varint();
      type = this.#low & 7;
    }
  }

  #advance(count: number): void {
    if (count > this.limit - this.position) throw unexpectedEnd();
    this.position += count;
  }

  /** Reads a length prefix and checks that so many bytes are left. */
  length(): number {
    const first = this.position < this.limit ? this.#buffer[this.position]! : 0x80;
    let length: number;
    if (first < 0x80) {
      this.position++;
      length = first;
    } else {
      this.#varint();
      length = saturate(this.#low, this.#high);
      if (length < 0) throw new WireError('proto: negative length found during unmarshaling');
    }
    if (length > this.limit - this.position) throw unexpectedEnd();
    return length;
  }

  /** Reads a varint of at most ten bytes into `low` and `high`. */
  #varint(): void {
    const buffer = this.#buffer;
    const { limit } = this;
    let position = this.position;
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      if (position >= limit) throw unexpectedEnd();
      const byte = buffer[position++]!;
      const bits = byte & 0x7f;
      if (shift < 28) low |= bits << shift;
      else if (shift === 28) {
        low |= bits << 28;
        high = bits >>> 4;
      } else high |= bits << (shift - 32);
      if (byte < 0x80) {
        this.position = position;
        this.#low = low >>> 0;
        this.#high = high >>> 0;
        return;
      }
    }
    throw new WireError('proto: integer overflow');
  }
}

/** The signed value of two unsigned 32-bit halves, clamped to the safe integers. */
function saturate(low: number, high: number): number {
  return high === 0 ? low : clampToSafeInteger((high | 0) * 2 ** 32 + low);
}

/** The safe integer nearest to the integer `value`. */
export function clampToSafeInteger(value: number | bigint): number {
  return Math.min(Math.max(Number(value), Number.MIN_SAFE_INTEGER), Number.MAX_SAFE_INTEGER);
}

function endOfGroup(message: string): WireError {
  return new WireError(`proto: ${message}: wiretype end group for non-group`);
}

function unexpectedEnd(): WireError {
  return new WireError('unexpected EOF');
}
