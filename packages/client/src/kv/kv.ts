/** Keys and values: get, range, scan, put, delete, transactions, compaction. */

import { services } from '@quorate/proto';
import { type Bytes, checkInt64, copyBytes, toBytes } from '../base/bytes.ts';
import { checkOptions, is } from '../base/check-options.ts';
import { systemClock } from '../base/clock.ts';
import { localError } from '../base/errors.ts';
import { CALL_RULES, type CallOptions, callOptions } from '../base/options.ts';
import { between, copyRange, type KeySelector, keyAfter } from '../base/range.ts';
import {
  type DeleteResult,
  type Header,
  type KeyValue,
  type PutResult,
  type RangeResult,
  toDeleteResult,
  toHeader,
  toPutResult,
  toRangeResult,
  toTxnResult,
} from '../base/response.ts';
import { type Caller, callRun } from '../rpc/run-on-member.ts';
import { LIST } from './list-decoder.ts';
import {
  DELETE_RULES,
  type DeleteOptions,
  deleteRequest,
  PUT_RULES,
  type PutOptions,
  putRequest,
  RANGE_RULES,
  type RangeOptions,
  rangeRequest,
  wireTtl,
} from './request.ts';
import { Txn } from './txn.ts';

const KV = services['etcdserverpb.KV'];

const LEASE = services['etcdserverpb.Lease'];

export interface TtlOptions {
  /**
   * Deletes the key after this many seconds, unless it is put again. The key gets a lease of its own, which
   * costs a second write on etcd. The server raises a time below its minimum, usually 2.
   */
  readonly ttlSec?: number | undefined;
}

/** @internal */
export function checkLifetime({ ttlSec, lease, ignoreLease }: PutOptions & TtlOptions): void {
  if (ttlSec !== undefined && (lease || ignoreLease))
    throw localError('INVALID_ARGUMENT', 'ttlSec cannot be combined with lease or ignoreLease');
}

const RULES = {
  range: { ...RANGE_RULES, ...CALL_RULES },
  count: { revision: is.integer, serializable: is.boolean, ...CALL_RULES },
  scan: { pageSize: is.integer, revision: is.integer, keysOnly: is.boolean, ...CALL_RULES },
  put: { ttlSec: is.positive, ...PUT_RULES, ...CALL_RULES },
  delete: { ...DELETE_RULES, ...CALL_RULES },
  compact: { physical: is.boolean, ...CALL_RULES },
};

/** Reads and writes keys. */
export class Kv {
  /** @internal */
  readonly rpc: Caller;

  constructor(rpc: Caller) {
    this.rpc = rpc;
  }

  /** One key, or null when it does not exist. */
  async get(key: Bytes, options: RangeOptions & CallOptions = {}): Promise<KeyValue | null> {
    const { kvs } = await this.range(key, options);
    return kvs[0] ?? null;
  }

  /** All keys of a range in one answer. For ranges that may be large see `scan`. */
  async range(selector: KeySelector, options: RangeOptions & CallOptions = {}): Promise<RangeResult> {
    checkOptions(options, RULES.range);
    const request = rangeRequest(selector, options);
    if (request.rangeEnd?.length) return toRangeResult(await this.rpc.unary(LIST, request, 'read', options));
    return toRangeResult(await this.rpc.unary(KV.Range, request, 'read', options));
  }

  /** Number of keys in a range. The protocol cannot filter what it counts. */
  async count(
    selector: KeySelector,
    options: Pick<RangeOptions, 'revision' | 'serializable'> & CallOptions = {},
  ): Promise<number> {
    checkOptions(options, RULES.count);
    return (await this.range(selector, { ...options, countOnly: true })).count;
  }

  /**
   * Every key of a range in key order, page by page, all as of one revision.
   * @throws ClientError COMPACTED when that revision is compacted before the end
   */
  async *scan(
    selector: KeySelector,
    options: { pageSize?: number; revision?: number | bigint; keysOnly?: boolean } & CallOptions = {},
  ): AsyncGenerator<KeyValue, void, void> {
    const { pageSize = 1000, ...rest } = checkOptions(options, RULES.scan);
    let { key, end } = copyRange(selector);
    let revision = options.revision ?? 0;
    for (;;) {
      const page = await this.range(between(key, end), { ...rest, revision, limit: pageSize });
      yield* page.kvs;
      const last = page.kvs.at(-1);
      if (!page.more || !last) return;
      if (Number(revision) <= 0) revision = page.header.revision;
      key = keyAfter(last.key);
    }
  }

  /** Sets a key. Without `ttlSec`, `lease` or `ignoreLease` it stays until it is deleted. */
  async put(
    key: Bytes,
    value: Bytes,
    options: PutOptions & TtlOptions & CallOptions = {},
  ): Promise<PutResult> {
    const { ttlSec } = checkOptions(options, RULES.put);
    if (ttlSec !== undefined) return this.#putWithTtl(copyBytes(key), copyBytes(value), ttlSec, options);
    return toPutResult(await this.rpc.unary(KV.Put, putRequest(key, value, options), 'write', options));
  }

  /**
   * If the put fails, its lease is left to expire: a revocation would delete a key that was written after
   * all.
   */
  async #putWithTtl(
    key: Uint8Array,
    value: Uint8Array,
    ttlSec: number,
    options: PutOptions & CallOptions,
  ): Promise<PutResult> {
    checkLifetime(options);
    const { timeoutMs } = options;
    const { callClock = systemClock } = this.rpc;
    const beganMs = callClock.monotonicMs();
    const rest = (): PutOptions & CallOptions =>
      timeoutMs === undefined
        ? options
        : { ...options, timeoutMs: Math.ceil(timeoutMs - (callClock.monotonicMs() - beganMs)) };
    const isPlain = !options.previous && !options.ignoreValue;
    const response = isPlain
      ? await callRun(this.rpc, { key, put: { value, ttlSec: wireTtl(ttlSec) } }, options)
      : null;
    if (response !== null) return { header: toHeader(response.header), previous: null };
    const lease = isPlain ? await this.#grant(ttlSec, rest()) : await this.grantForKeys(key, ttlSec, options);
    return this.put(key, value, { ...rest(), ttlSec: undefined, lease });
  }

  /**
   * @internal Grants a lease that ends as soon as it has lost its last key. On etcd it lasts for its TTL.
   * @param key one of the keys that it is for
   */
  async grantForKeys(key: Bytes, ttlSec: number, options: CallOptions = {}): Promise<bigint> {
    const response = await callRun(
      this.rpc,
      { key: toBytes(key), grant: { ttlSec: wireTtl(ttlSec) } },
      options,
    );
    return response?.lease ?? this.#grant(ttlSec, options);
  }

  async #grant(ttlSec: number, options: CallOptions): Promise<bigint> {
    return (await this.rpc.unary(LEASE.LeaseGrant, { TTL: wireTtl(ttlSec) }, 'write', options)).ID;
  }

  /** Deletes one key, or every key of a range. */
  async delete(selector: KeySelector, options: DeleteOptions & CallOptions = {}): Promise<DeleteResult> {
    checkOptions(options, RULES.delete);
    return toDeleteResult(
      await this.rpc.unary(KV.DeleteRange, deleteRequest(selector, options), 'write', options),
    );
  }

  /** Starts a transaction; nothing is sent before `commit`. */
  txn(): Txn {
    return new Txn(async (txn, options) =>
      toTxnResult(
        await this.rpc.unary(KV.Txn, txn.request(), txn.readOnly ? 'read' : 'write', callOptions(options)),
      ),
    );
  }

  /**
   * Discards versions that were superseded at or before `revision`.
   * @param options.physical wait until they have been removed from the database
   */
  async compact(
    revision: number | bigint,
    options: { physical?: boolean } & CallOptions = {},
  ): Promise<Header> {
    checkOptions(options, RULES.compact);
    const request = { revision: checkInt64(revision), physical: options.physical };
    const { header } = await this.rpc.unary(KV.Compact, request, 'write', options);
    return toHeader(header);
  }
}
