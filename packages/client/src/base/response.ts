/** The result types of the API, and their conversion from wire messages. */
import type * as wire from '@quorate/proto';
import { toCount, toText } from './bytes.ts';
import { printable } from './printable.ts';

/** Who answered, and at which revision of the store. */
export interface Header {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** Revision of the store when the answer was made; 0 for calls that do not concern the store. */
  readonly revision: number;
  readonly raftTerm: number;
}

/** A class, so that making a header costs nothing for the methods that print it. */
class ResponseHeader implements Header {
  static {
    printable(ResponseHeader.prototype);
  }

  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly revision: number;
  readonly raftTerm: number;

  constructor(header: wire.ResponseHeader | undefined) {
    this.clusterId = header?.clusterId ?? 0n;
    this.memberId = header?.memberId ?? 0n;
    this.revision = toCount(header?.revision ?? 0n);
    this.raftTerm = toCount(header?.raftTerm ?? 0n);
  }
}

export function toHeader(header: wire.ResponseHeader | undefined): Header {
  return new ResponseHeader(header);
}

/** One key at one revision. */
export class KeyValue {
  static {
    printable(KeyValue.prototype);
  }

  /** The key's bytes; `name` is their text. */
  readonly key: Uint8Array;
  /** The value's bytes; `text` is their text. */
  readonly value: Uint8Array;
  /** The revision at which the key was last created. */
  readonly createRevision: number;
  /** Revision of its last change. */
  readonly modRevision: number;
  /** Number of puts since it was created. */
  readonly version: number;
  /** The ID of the attached lease, or 0. */
  readonly lease: bigint;

  /** The client makes these from the server's records. */
  constructor(kv: wire.KeyValue | KeyValueFields) {
    this.key = kv.key;
    this.value = kv.value;
    this.createRevision = toCount(kv.createRevision);
    this.modRevision = toCount(kv.modRevision);
    this.version = toCount(kv.version);
    this.lease = kv.lease;
  }

  /** The key as UTF-8 text. */
  get name(): string {
    return toText(this.key);
  }

  /** The value as UTF-8 text. */
  get text(): string {
    return toText(this.value);
  }

  /** The value parsed as JSON. The type is the caller's claim: nothing checks it. */
  json<T>(): T {
    return JSON.parse(this.text.replace(/^\uFEFF/, '')) as T;
  }
}

type KeyValueFields = Omit<KeyValue, 'name' | 'text' | 'json'>;

/** A `RangeResponse` whose records may have been converted while it was decoded. */
export interface ListResponse extends Omit<wire.RangeResponse, 'kvs'> {
  readonly kvs: readonly (wire.KeyValue | KeyValue)[];
}

/** The same record with another key or value. */
export function withBytes(kv: KeyValue, key: Uint8Array, value: Uint8Array): KeyValue {
  const { createRevision, modRevision, version, lease } = kv;
  return new KeyValue({ key, value, createRevision, modRevision, version, lease });
}

export function toKeyValue(kv: wire.KeyValue | undefined): KeyValue | null {
  return kv === undefined ? null : new KeyValue(kv);
}

export interface RangeResult {
  readonly header: Header;
  readonly kvs: readonly KeyValue[];
  /** Keys in the whole range, whatever the limit. */
  readonly count: number;
  /** Whether the limit left out further keys. */
  readonly more: boolean;
}

export interface PutResult {
  readonly header: Header;
  /** The previous record, if it was requested and existed. */
  readonly previous: KeyValue | null;
}

export interface DeleteResult {
  readonly header: Header;
  readonly deleted: number;
  readonly previous: readonly KeyValue[];
}

/**
 * `succeeded` tells whether all conditions held, and so the `do` branch ran. `responses` has one answer for
 * each operation of the branch that ran, in its order.
 */
export type TxnResult<Do = readonly OpResult[], Else = readonly OpResult[]> =
  | { readonly header: Header; readonly succeeded: true; readonly responses: Do }
  | { readonly header: Header; readonly succeeded: false; readonly responses: Else };

/** The answer to one operation of a transaction. */
export type OpResult =
  | ({ readonly kind: 'range' } & RangeResult)
  | ({ readonly kind: 'put' } & PutResult)
  | ({ readonly kind: 'delete' } & DeleteResult)
  | ({ readonly kind: 'txn' } & NestedTxnResult);

/** The answer to `op.txn`. */
export interface NestedTxnResult {
  readonly header: Header;
  readonly succeeded: boolean;
  readonly responses: readonly OpResult[];
}

export function toRangeResult(response: ListResponse): RangeResult {
  return {
    header: toHeader(response.header),
    kvs: response.kvs.map((kv) => (kv instanceof KeyValue ? kv : new KeyValue(kv))),
    count: toCount(response.count),
    more: response.more,
  };
}

export function toPutResult(response: wire.PutResponse): PutResult {
  return { header: toHeader(response.header), previous: toKeyValue(response.prevKv) };
}

export function toDeleteResult(response: wire.DeleteRangeResponse): DeleteResult {
  return {
    header: toHeader(response.header),
    deleted: toCount(response.deleted),
    previous: response.prevKvs.map((kv) => new KeyValue(kv)),
  };
}

export function toTxnResult(response: wire.TxnResponse): TxnResult {
  return {
    header: toHeader(response.header),
    succeeded: response.succeeded,
    responses: response.responses.map(toOpResult),
  };
}

function toOpResult(op: wire.ResponseOp): OpResult {
  if (op.responsePut) return { kind: 'put', ...toPutResult(op.responsePut) };
  if (op.responseDeleteRange) return { kind: 'delete', ...toDeleteResult(op.responseDeleteRange) };
  if (op.responseTxn) return { kind: 'txn', ...toTxnResult(op.responseTxn) };
  const empty = { header: undefined, kvs: [], more: false, count: 0n };
  return { kind: 'range', ...toRangeResult(op.responseRange ?? empty) };
}
