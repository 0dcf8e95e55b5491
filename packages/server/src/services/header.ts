/** The response header, which says who answered at which revision and term (sem-001), and the size limit. */
import { limits, sizeBigintField, sizeDelimited, sizeNumberField, WireWriter } from '@quorate/proto';

/** A response does not fit in a gRPC message or its budget; the client must ask for less. */
export class ResponseTooLargeError extends Error {
  override readonly name = 'ResponseTooLargeError';
  constructor(bytes: number, maxBytes: number = limits.maxMessageBytes) {
    super(`grpc: trying to send message larger than max (${bytes} vs. ${maxBytes})`);
  }
}

/** Returns `bytes`. @throws ResponseTooLargeError */
export function checkResponseSize(bytes: number): number {
  if (bytes > limits.maxMessageBytes) throw new ResponseTooLargeError(bytes);
  return bytes;
}

export class ResponseHeader {
  /** The cluster and member id never change, so they are encoded once. */
  readonly #ids: Uint8Array;
  readonly #raft: { readonly term: number };

  constructor(clusterId: bigint, memberId: bigint, raft: { readonly term: number }) {
    const writer = new WireWriter(sizeBigintField(clusterId) + sizeBigintField(memberId));
    writer.bigintField(0x08, clusterId);
    writer.bigintField(0x10, memberId);
    this.#ids = writer.buffer;
    this.#raft = raft;
  }

  /** Encoded size in bytes. Valid until the term changes. */
  size(revision: number): number {
    return this.#ids.length + sizeNumberField(revision) + sizeNumberField(this.#raft.term);
  }

  /**
   * Starts a response: writes the header as field 1 and leaves room for exactly `bodyBytes` more.
   * @throws ResponseTooLargeError
   */
  begin(revision: number, bodyBytes: number): WireWriter {
    const size = this.size(revision);
    const writer = new WireWriter(checkResponseSize(sizeDelimited(size) + bodyBytes));
    writer.beginDelimited(0x0a, size);
    return this.#write(writer, revision);
  }

  /** The header message alone, to pass to a generated encoder. */
  encode(revision: number): Uint8Array {
    return this.#write(new WireWriter(this.size(revision)), revision).buffer;
  }

  #write(writer: WireWriter, revision: number): WireWriter {
    writer.raw(this.#ids);
    writer.numberField(0x18, revision);
    writer.numberField(0x20, this.#raft.term);
    return writer;
  }
}
