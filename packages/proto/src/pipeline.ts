/**
 * Quorate's pipeline: many unary calls on one gRPC stream. `docs/decisions/0027-pipeline.md` describes it.
 *
 * Each message of the stream is a run of records, in both directions. Numbers are big-endian.
 *
 *     kind (1 byte) | method (1) | id (4) | value (4) | length (4) | payload (length)
 */
import { services } from './gen/services.ts';

const { Range, Put, DeleteRange, Txn } = services['etcdserverpb.KV'];
const { LeaseGrant, LeaseRevoke, LeaseTimeToLive } = services['etcdserverpb.Lease'];
const { Run } = services['quoratepb.Recipes'];

export const pipeline = {
  path: '/quorate.Pipeline/Calls',
  /** A record names one by its position here, so the list must not change. */
  methods: [Range, Put, DeleteRange, Txn, LeaseGrant, LeaseRevoke, LeaseTimeToLive, Run].map(
    ({ path }): string => path,
  ) as readonly string[],
  /** A longer request takes a stream of its own, and a longer response is sent in parts. */
  maxPayloadBytes: 16 * 1024,
  /** A message is sent once it is this long. */
  fullMessageBytes: 32 * 1024,
  maxMessageBytes: 64 * 1024,
} as const;

export const RecordKind = {
  /** From the client: a request. Ids ascend. `value` is the timeout in ms, or 0 for none. */
  CALL: 1,
  /** From the client: the call is no longer wanted. */
  CANCEL: 2,
  /** The server's first record. The client sends no call before it. */
  READY: 3,
  /** A response, or its last part. */
  REPLY: 4,
  /** An earlier part of a response. */
  PART: 5,
  /** `value` is a gRPC status, and the payload is its message. */
  FAIL: 6,
  /** The server takes no call with a higher id than this record's, and still answers the others. */
  CLOSING: 7,
} as const;
export type RecordKind = (typeof RecordKind)[keyof typeof RecordKind];

const HEADER_BYTES = 14;
const MIN_BUFFER_BYTES = 256;
const NO_BUFFER = new Uint8Array(0);

/** Collects the records of one message. It copies their payloads at once. */
export class RecordWriter {
  length = 0;
  #buffer: Uint8Array = NO_BUFFER;
  /** The length of the last message, which the next is likely to have too. */
  #lastLength = 0;

  /** `payload` is given in parts, and `bytes` is their total. */
  add(
    kind: RecordKind,
    id: number,
    value: number,
    payload: readonly Uint8Array[],
    bytes: number,
    method = 0,
  ): void {
    this.#reserve(this.length + HEADER_BYTES + bytes);
    const buffer = this.#buffer;
    let at = this.length;
    buffer[at] = kind;
    buffer[at + 1] = method;
    writeUint32(buffer, at + 2, id);
    writeUint32(buffer, at + 6, value);
    writeUint32(buffer, at + 10, bytes);
    at += HEADER_BYTES;
    for (const part of payload) {
      buffer.set(part, at);
      at += part.length;
    }
    this.length = at;
  }

  /** The message so far. The next record begins another. */
  take(): Uint8Array {
    const message = this.#buffer.subarray(0, this.length);
    this.#buffer = NO_BUFFER;
    this.#lastLength = this.length;
    this.length = 0;
    return message;
  }

  #reserve(length: number): void {
    if (length <= this.#buffer.length) return;
    const larger = Buffer.allocUnsafe(Math.max(length, 2 * this.length, this.#lastLength, MIN_BUFFER_BYTES));
    if (this.length > 0) larger.set(this.#buffer.subarray(0, this.length));
    this.#buffer = larger;
  }
}

/**
 * Passes on each record of a message. Payloads are views of it.
 * @returns false if the message ends within a record
 */
export function readRecords(
  message: Uint8Array,
  onRecord: (kind: number, id: number, value: number, payload: Uint8Array, method: number) => void,
): boolean {
  const { buffer, byteOffset } = message;
  for (let at = 0; at < message.length;) {
    const start = at + HEADER_BYTES;
    if (start > message.length) return false;
    const length = readUint32(message, at + 10);
    if (start + length > message.length) return false;
    const payload = new Uint8Array(buffer, byteOffset + start, length);
    onRecord(
      message[at]!,
      readUint32(message, at + 2),
      readUint32(message, at + 6),
      payload,
      message[at + 1]!,
    );
    at = start + length;
  }
  return true;
}

function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

function readUint32(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
}
