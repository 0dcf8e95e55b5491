/**
 * Decodes KV requests into operations. These messages are nearly all of the traffic, so the decoders are
 * hand-written; a property test compares them with the generated ones.
 *
 * Keys and values are views into the request bytes. Validation is left to `validate.ts`.
 */

import * as pb from '@quorate/proto';
import { WireReader } from '@quorate/proto';
import type {
  CompactOperation,
  Compare,
  DeleteRangeOperation,
  PutOperation,
  RangeOperation,
  TxnOperation,
  TxnStep,
} from '../../apply/operations.ts';
import { MAX_TXN_DEPTH } from '../../apply/operations.ts';

const EMPTY: Uint8Array = new Uint8Array(0);

/** Placeholder for a txn nested beyond the limit; `validate.ts` refuses it. */
export const TOO_DEEP: TxnOperation = { kind: 'txn', compare: [], success: [], failure: [] };

const UNSET: TxnStep = { kind: 'none' };

export function decodeRangeRequest(bytes: Uint8Array): RangeOperation {
  return readRange(new WireReader(bytes));
}

export function decodePutRequest(bytes: Uint8Array): PutOperation {
  return readPut(new WireReader(bytes));
}

export function decodeDeleteRangeRequest(bytes: Uint8Array): DeleteRangeOperation {
  return readDeleteRange(new WireReader(bytes));
}

/** @param maxTxnOps a txn nested deeper than this many levels becomes `TOO_DEEP` */
export function decodeTxnRequest(bytes: Uint8Array, maxTxnOps: number): TxnOperation {
  return readTxn(new WireReader(bytes), Math.min(Math.max(maxTxnOps, 0), MAX_TXN_DEPTH));
}

/** A Range of one key with every option at its default. */
export function rangeOfKey(key: Uint8Array) {
  return {
    kind: 'range' as const,
    key,
    rangeEnd: EMPTY,
    limit: 0,
    revision: 0,
    sortOrder: 0,
    sortTarget: 0,
    serializable: false,
    keysOnly: false,
    countOnly: false,
    minModRevision: 0,
    maxModRevision: 0,
    minCreateRevision: 0,
    maxCreateRevision: 0,
  };
}

function readRange(reader: WireReader): RangeOperation {
  const range = rangeOfKey(EMPTY);
  while (reader.more) {
    const tag = reader.tag('RangeRequest');
    if (tag === 0x0a) range.key = reader.bytes();
    else if (tag === 0x12) range.rangeEnd = reader.bytes();
    else if (tag === 0x18) range.limit = reader.int64();
    else if (tag === 0x20) range.revision = reader.int64();
    else if (tag === 0x28) range.sortOrder = reader.enumeration();
    else if (tag === 0x30) range.sortTarget = reader.enumeration();
    else if (tag === 0x38) range.serializable = reader.bool();
    else if (tag === 0x40) range.keysOnly = reader.bool();
    else if (tag === 0x48) range.countOnly = reader.bool();
    else if (tag === 0x50) range.minModRevision = reader.int64();
    else if (tag === 0x58) range.maxModRevision = reader.int64();
    else if (tag === 0x60) range.minCreateRevision = reader.int64();
    else if (tag === 0x68) range.maxCreateRevision = reader.int64();
    else reader.skipUnknown(tag, pb.RangeRequest);
  }
  return range;
}

function readPut(reader: WireReader): PutOperation {
  let key = EMPTY;
  let value = EMPTY;
  let lease = 0n;
  let prevKv = false;
  let ignoreValue = false;
  let ignoreLease = false;
  while (reader.more) {
    const tag = reader.tag('PutRequest');
    if (tag === 0x0a) key = reader.bytes();
    else if (tag === 0x12) value = reader.bytes();
    else if (tag === 0x18) lease = reader.int64Exact();
    else if (tag === 0x20) prevKv = reader.bool();
    else if (tag === 0x28) ignoreValue = reader.bool();
    else if (tag === 0x30) ignoreLease = reader.bool();
    else reader.skipUnknown(tag, pb.PutRequest);
  }
  return { kind: 'put', key, value, lease, prevKv, ignoreValue, ignoreLease };
}

function readDeleteRange(reader: WireReader): DeleteRangeOperation {
  let key = EMPTY;
  let rangeEnd = EMPTY;
  let prevKv = false;
  while (reader.more) {
    const tag = reader.tag('DeleteRangeRequest');
    if (tag === 0x0a) key = reader.bytes();
    else if (tag === 0x12) rangeEnd = reader.bytes();
    else if (tag === 0x18) prevKv = reader.bool();
    else reader.skipUnknown(tag, pb.DeleteRangeRequest);
  }
  return { kind: 'delete-range', key, rangeEnd, prevKv };
}

function readTxn(reader: WireReader, depthLeft: number): TxnOperation {
  let compare: Compare[] | null = null;
  let success: TxnStep[] | null = null;
  let failure: TxnStep[] | null = null;
  while (reader.more) {
    const tag = reader.tag('TxnRequest');
    if (tag !== 0x0a && tag !== 0x12 && tag !== 0x1a) {
      reader.skipUnknown(tag, pb.TxnRequest);
      continue;
    }
    const outer = reader.enter();
    if (tag === 0x0a) compare = appended(compare, readCompare(reader));
    else if (tag === 0x12) success = appended(success, readRequestOp(reader, depthLeft));
    else failure = appended(failure, readRequestOp(reader, depthLeft));
    reader.leave(outer);
  }
  return { kind: 'txn', compare: compare ?? [], success: success ?? [], failure: failure ?? [] };
}

/** Most lists of a txn have one element, and a `push` to an empty array allocates room for seventeen. */
function appended<T>(list: T[] | null, item: T): T[] {
  if (list === null) return [item];
  list.push(item);
  return list;
}

/** The last member of the oneof wins; repeats are not merged. */
function readRequestOp(reader: WireReader, depthLeft: number): TxnStep {
  let step = UNSET;
  while (reader.more) {
    const tag = reader.tag('RequestOp');
    if (tag !== 0x0a && tag !== 0x12 && tag !== 0x1a && tag !== 0x22) {
      reader.skipUnknown(tag, pb.RequestOp);
      continue;
    }
    if (tag === 0x22 && depthLeft === 0) {
      reader.skip(tag);
      step = TOO_DEEP;
      continue;
    }
    const outer = reader.enter();
    if (tag === 0x0a) step = readRange(reader);
    else if (tag === 0x12) step = readPut(reader);
    else if (tag === 0x1a) step = readDeleteRange(reader);
    else step = readTxn(reader, depthLeft - 1);
    reader.leave(outer);
  }
  return step;
}

/** Numbers of `Compare.target_union` by target: version, create, mod, value, lease. */
const UNION_FIELD_OF_TARGET = [4, 5, 6, 7, 8];

function readCompare(reader: WireReader): Compare {
  let result = 0;
  let target = 0;
  let key = EMPTY;
  let rangeEnd = EMPTY;
  let unionField = 0;
  let number = 0n;
  let value = EMPTY;
  while (reader.more) {
    const tag = reader.tag('Compare');
    if (tag === 0x08) result = reader.enumeration();
    else if (tag === 0x10) target = reader.enumeration();
    else if (tag === 0x1a) key = reader.bytes();
    else if (tag === 0x202) rangeEnd = reader.bytes();
    else if (tag === 0x20 || tag === 0x28 || tag === 0x30 || tag === 0x3a || tag === 0x40) {
      unionField = tag >>> 3;
      value = tag === 0x3a ? reader.bytes() : EMPTY;
      number = tag === 0x3a ? 0n : reader.int64Exact();
    } else reader.skipUnknown(tag, pb.Compare);
  }
  // A union member that does not belong to the target counts as absent (sem-064).
  const fits = UNION_FIELD_OF_TARGET[target] === unionField;
  return { result, target, key, rangeEnd, number: fits ? number : 0n, value: fits ? value : EMPTY };
}

export function decodeCompactionRequest(bytes: Uint8Array): CompactOperation {
  const reader = new WireReader(bytes);
  let revision = 0;
  let physical = false;
  while (reader.more) {
    const tag = reader.tag('CompactionRequest');
    if (tag === 0x08) revision = reader.int64();
    else if (tag === 0x10) physical = reader.bool();
    else reader.skipUnknown(tag, pb.CompactionRequest);
  }
  return { kind: 'compact', revision, physical };
}
