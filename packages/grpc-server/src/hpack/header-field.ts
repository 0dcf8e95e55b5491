/** A header field. Requests share the instances in the HPACK tables, so each is classified only once. */
export class HeaderField {
  readonly name: string;
  readonly value: string;
  /**
   * RFC 7541 §4.1: "The size of an entry is the sum of its name's length in octets, its value's length in
   * octets, and 32."
   */
  readonly sizeBytes: number;
  /** The classification by `request-head.ts`; 0 until then. */
  tag = 0;
  /** What `grpc/request.ts` found in a value that is a list; undefined until then. */
  verdict: boolean | undefined = undefined;

  constructor(name: string, value: string) {
    this.name = name;
    this.value = value;
    this.sizeBytes = name.length + value.length + 32;
  }
}

/** A header block cannot be decoded. This is fatal to the connection (RFC 7541 §2.2). */
export class HpackError extends Error {
  override readonly name = 'HpackError';
}
