/**
 * Reads length-prefixed gRPC messages (PROTOCOL-HTTP2.md, "Requests").
 *
 *     00 00000005 68656c6c6f     not compressed, 5 bytes, "hello"
 *
 * A message within one frame is returned without a copy. Others are reassembled in a buffer that is at most a
 * fixed multiple of the bytes received, so a false length cannot force a large allocation.
 *
 * Call `feed`, then `next` until it returns undefined, then `keep`, because the fed bytes are only borrowed.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { Status } from '../handler.ts';
import { MESSAGE_PREFIX_BYTES } from '../http2/frame-writer.ts';
import type { ReassemblyPool } from '../http2/reassembly-pool.ts';
import type { Counters } from '../stats.ts';
import { GrpcError } from './errors.ts';

const none = Buffer.alloc(0);
/** With 16 kB frames, this lets a message of up to 128 kB be copied only once. */
const GROWTH = 8;

export class MessageReader {
  /** Whether the last message came compressed. */
  compressed = false;
  /** Whether the last message is in a reassembly buffer rather than in the fed bytes. */
  owned = false;
  /** No room is reserved beyond this much of a message, because no more can arrive yet. */
  expectedBytes = Number.POSITIVE_INFINITY;
  readonly #maxMessageBytes: number;
  readonly #maxHeldBytes: number;
  readonly #counters: Counters;
  readonly #pool: ReassemblyPool | null;
  #bytes: Buffer = none;
  #at = 0;
  #end = 0;
  /** Whether `#bytes` is a reassembly buffer, counted in `heldRequestBytes`. */
  #isOwned = false;

  /** @param pool if given, the owner must return `memory` to it */
  constructor(
    maxMessageBytes: number,
    maxHeldBytes: number,
    counters: Counters,
    pool: ReassemblyPool | null = null,
  ) {
    this.#maxMessageBytes = maxMessageBytes;
    this.#maxHeldBytes = maxHeldBytes;
    this.#counters = counters;
    this.#pool = pool;
  }

  /** Bytes not yet returned as messages. */
  get held(): number {
    return this.#end - this.#at;
  }

  /** The reassembly buffer, if any. */
  get memory(): Buffer | null {
    return this.#isOwned ? this.#bytes : null;
  }

  /** Bytes missing from the current message: 0 if there is none, negative if more than one is buffered. */
  get needed(): number {
    if (this.held === 0) return 0;
    if (this.held < MESSAGE_PREFIX_BYTES) return MESSAGE_PREFIX_BYTES - this.held;
    return MESSAGE_PREFIX_BYTES + this.#length() - this.held;
  }

  feed(bytes: Buffer, start: number, end: number): void {
    if (this.held > 0) {
      this.#append(bytes, start, end);
      return;
    }
    this.release();
    this.#bytes = bytes;
    this.#at = start;
    this.#end = end;
  }

  /**
   * The next whole message, or undefined. It is valid as long as the fed bytes; for longer if `owned`.
   * @throws GrpcError when the prefix is wrong or the message too long
   */
  next(): Buffer | undefined {
    if (!this.check()) return undefined;
    const length = this.#length();
    if (this.held < MESSAGE_PREFIX_BYTES + length) return undefined;
    const start = this.#at + MESSAGE_PREFIX_BYTES;
    this.compressed = this.#bytes[this.#at] === 1;
    this.#at = start + length;
    this.owned = this.#isOwned;
    const message = this.#bytes.subarray(start, this.#at);
    if (this.held === 0) this.release();
    return message;
  }

  /** Lends the message, if exactly one is held and it is not compressed. Throws like `next`. */
  peekPlain(): Buffer | undefined {
    if (!this.check() || this.needed !== 0 || this.#bytes[this.#at] !== 0) return undefined;
    return this.#bytes.subarray(this.#at + MESSAGE_PREFIX_BYTES, this.#end);
  }

  /** Validates the current message's prefix, or returns false if it is incomplete. Throws `GrpcError`. */
  check(): boolean {
    if (this.held < MESSAGE_PREFIX_BYTES) return false;
    const flag = this.#bytes[this.#at]!;
    if (flag > 1) throw new GrpcError(Status.INTERNAL, `grpc: received unexpected payload format ${flag}`);
    const length = this.#length();
    if (length <= this.#maxMessageBytes) return true;
    throw new GrpcError(
      Status.RESOURCE_EXHAUSTED,
      `grpc: received message larger than max (${length} vs. ${this.#maxMessageBytes})`,
      'maxRequestMessageBytes',
    );
  }

  /** Copies what is left of the fed bytes. */
  keep(): void {
    if (this.#isOwned) return;
    if (this.held === 0) this.release();
    else this.#append(none, 0, 0);
  }

  /** Discards all buffered bytes. */
  release(): void {
    if (this.#isOwned) this.#counters.heldRequestBytes -= this.#bytes.length;
    this.#isOwned = false;
    this.#bytes = none;
    this.#at = 0;
    this.#end = 0;
  }

  #length(): number {
    return this.#bytes.readUInt32BE(this.#at + 1);
  }

  /** Appends to the reassembly buffer. Never moves bytes within it, since messages may point into it. */
  #append(bytes: Buffer, start: number, end: number): void {
    const held = this.held;
    const total = held + end - start;
    if (!this.#isOwned || this.#end + end - start > this.#bytes.length) {
      const claimed = held >= MESSAGE_PREFIX_BYTES ? MESSAGE_PREFIX_BYTES + this.#length() : total;
      const expected = Math.min(claimed, this.expectedBytes);
      // Messages pile up while the handler is paused. Without room to spare, each frame would copy them all.
      const wanted = expected < total ? total + (total >>> 1) : Math.min(expected, GROWTH * total);
      const freed = this.#isOwned ? this.#bytes.length : 0;
      if (this.#counters.heldRequestBytes + wanted - freed > this.#maxHeldBytes) {
        // Others may be to blame, and clients resume their streams only after this status.
        throw new GrpcError(
          Status.UNAVAILABLE,
          'grpc: too many incomplete messages are held',
          'maxHeldRequestBytes',
        );
      }
      const grown = this.#pool?.take(wanted) ?? Buffer.allocUnsafeSlow(wanted);
      this.#bytes.copy(grown, 0, this.#at, this.#end);
      this.#counters.heldRequestBytes += grown.length - freed;
      if (this.#isOwned) this.#pool?.release(this.#bytes);
      this.#bytes = grown;
      this.#isOwned = true;
      this.#at = 0;
      this.#end = held;
    }
    bytes.copy(this.#bytes, this.#end, start, end);
    this.#end += end - start;
  }
}

/** Smaller messages are not worth compressing, and larger ones would block the event loop. */
const MIN_COMPRESSED_BYTES = 1024;
const MAX_COMPRESSED_BYTES = 1024 * 1024;

/** @returns the compressed message, or undefined when it is better sent as it is */
export function compress(message: Uint8Array): Buffer | undefined {
  if (message.length < MIN_COMPRESSED_BYTES || message.length > MAX_COMPRESSED_BYTES) return undefined;
  const compressed = gzipSync(message, { level: 1 });
  return compressed.length < message.length ? compressed : undefined;
}

/**
 * Stops and returns undefined as soon as the output exceeds `maxBytes`.
 * @throws GrpcError if the input is not gzip
 */
export function decompress(message: Uint8Array, maxBytes: number): Buffer | undefined {
  try {
    return gunzipSync(message, { maxOutputLength: maxBytes });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') return undefined;
    throw new GrpcError(Status.INTERNAL, 'grpc: failed to decompress the received message');
  }
}
