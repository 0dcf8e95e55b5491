/** The operations on keys. Revisions and limits are safe integers, and leases stay `bigint`. */

export interface RangeOperation {
  readonly kind: 'range';
  readonly key: Uint8Array;
  /** Empty to select only `key`. */
  readonly rangeEnd: Uint8Array;
  readonly limit: number;
  readonly revision: number;
  /** A `RangeRequest_SortOrder`. */
  readonly sortOrder: number;
  /** A `RangeRequest_SortTarget`. */
  readonly sortTarget: number;
  readonly serializable: boolean;
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  readonly minModRevision: number;
  readonly maxModRevision: number;
  readonly minCreateRevision: number;
  readonly maxCreateRevision: number;
}

export interface PutOperation {
  readonly kind: 'put';
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: bigint;
  readonly prevKv: boolean;
  readonly ignoreValue: boolean;
  readonly ignoreLease: boolean;
}

export interface DeleteRangeOperation {
  readonly kind: 'delete-range';
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  readonly prevKv: boolean;
  /** See `answer-limit.ts`. A step of a txn has none. */
  readonly maxAnswerBytes?: number;
}

export interface Compare {
  /** A `Compare_CompareResult`; an unknown value makes the compare true. */
  readonly result: number;
  /** A `Compare_CompareTarget`. */
  readonly target: number;
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
  /** The operand of a numeric target; 0 if the request's oneof does not match the target. */
  readonly number: bigint;
  /** The operand of the VALUE target; otherwise empty. */
  readonly value: Uint8Array;
}

export interface TxnOperation {
  readonly kind: 'txn';
  readonly compare: readonly Compare[];
  readonly success: readonly TxnStep[];
  readonly failure: readonly TxnStep[];
  /** See `answer-limit.ts`. A nested txn has none. */
  readonly maxAnswerBytes?: number;
}

/** `none` is an empty `RequestOp`, which validation refuses. */
export type TxnStep =
  RangeOperation | PutOperation | DeleteRangeOperation | TxnOperation | { readonly kind: 'none' };

export interface CompactOperation {
  readonly kind: 'compact';
  readonly revision: number;
  readonly physical: boolean;
}

/** A hard limit on txn nesting, whatever `--max-txn-ops` is, so that recursion cannot overflow the stack. */
export const MAX_TXN_DEPTH = 1000;
