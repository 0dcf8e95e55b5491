/** Requests of the KV service, from options to wire messages. Plain calls and transactions share them. */
import type * as wire from '@quorate/proto';
import { RangeRequest_SortOrder as Order, RangeRequest_SortTarget as Target } from '@quorate/proto';
import { type Bytes, checkId, checkInt64, toBytes } from '../base/bytes.ts';
import { is, type Rules } from '../base/check-options.ts';
import { type KeySelector, toRange } from '../base/range.ts';

export interface RangeOptions {
  /** At most this many keys; 0 for all. */
  readonly limit?: number;
  /** Read the store as it was at this revision; 0 for now. */
  readonly revision?: number | bigint;
  readonly order?: 'ascend' | 'descend';
  readonly sortBy?: 'key' | 'version' | 'create' | 'mod' | 'value';
  /** Answer from the member's own state, which may be old, instead of asking the cluster. */
  readonly serializable?: boolean;
  readonly keysOnly?: boolean;
  readonly countOnly?: boolean;
  readonly minModRevision?: number | bigint;
  readonly maxModRevision?: number | bigint;
  readonly minCreateRevision?: number | bigint;
  readonly maxCreateRevision?: number | bigint;
}

export interface PutOptions {
  /** Attach the key to this lease. */
  readonly lease?: bigint;
  /** Return the key's previous record. */
  readonly previous?: boolean;
  /** Keep the value; the key must exist. */
  readonly ignoreValue?: boolean;
  /** Keep the lease; the key must exist. */
  readonly ignoreLease?: boolean;
}

export interface DeleteOptions {
  /** Return the deleted records. */
  readonly previous?: boolean;
}

const ORDERS = { ascend: Order.ASCEND, descend: Order.DESCEND } as const;
const TARGETS = {
  key: Target.KEY,
  version: Target.VERSION,
  create: Target.CREATE,
  mod: Target.MOD,
  value: Target.VALUE,
} as const;

export const RANGE_RULES: Rules<RangeOptions> = {
  limit: is.integer,
  revision: is.integer,
  order: is.oneOf(...Object.keys(ORDERS)),
  sortBy: is.oneOf(...Object.keys(TARGETS)),
  serializable: is.boolean,
  keysOnly: is.boolean,
  countOnly: is.boolean,
  minModRevision: is.integer,
  maxModRevision: is.integer,
  minCreateRevision: is.integer,
  maxCreateRevision: is.integer,
};

export const PUT_RULES: Rules<PutOptions> = {
  lease: is.id,
  previous: is.boolean,
  ignoreValue: is.boolean,
  ignoreLease: is.boolean,
};

export const DELETE_RULES: Rules<DeleteOptions> = { previous: is.boolean };

export function rangeRequest(
  selector: KeySelector,
  options: RangeOptions = {},
): wire.Init<wire.RangeRequest> {
  const { key, end } = toRange(selector);
  return {
    key,
    rangeEnd: end,
    limit: checkInt64(options.limit),
    revision: checkInt64(options.revision),
    sortOrder: options.order === undefined ? Order.NONE : ORDERS[options.order],
    sortTarget: TARGETS[options.sortBy ?? 'key'],
    serializable: options.serializable,
    keysOnly: options.keysOnly,
    countOnly: options.countOnly,
    minModRevision: checkInt64(options.minModRevision),
    maxModRevision: checkInt64(options.maxModRevision),
    minCreateRevision: checkInt64(options.minCreateRevision),
    maxCreateRevision: checkInt64(options.maxCreateRevision),
  };
}

export function putRequest(key: Bytes, value: Bytes, options: PutOptions = {}): wire.Init<wire.PutRequest> {
  return {
    key: toBytes(key),
    value: toBytes(value),
    lease: checkId(options.lease),
    prevKv: options.previous,
    ignoreValue: options.ignoreValue,
    ignoreLease: options.ignoreLease,
  };
}

export function deleteRequest(
  selector: KeySelector,
  options: DeleteOptions = {},
): wire.Init<wire.DeleteRangeRequest> {
  const { key, end } = toRange(selector);
  return { key, rangeEnd: end, prevKv: options.previous };
}

/** The server refuses a time that is too long, as long as it does not wrap around on the way. */
export function wireTtl(ttlSec: number): number {
  return checkInt64(Math.min(Math.ceil(ttlSec), Number.MAX_SAFE_INTEGER));
}
