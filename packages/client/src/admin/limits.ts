/** Quotas for prefixes, and limits for users. */
import type * as wire from '@quorate/proto';
import { type Bytes, copyBytes, toCount } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { localError } from '../base/errors.ts';
import { type CallOptions, callOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import { type Header, toHeader } from '../base/response.ts';
import { QUORATE } from '../rpc/own-service.ts';
import type { RpcClient } from '../rpc/rpc-client.ts';

/** Bytes are those of keys and values. */
export interface QuotaBounds {
  readonly maxKeys?: number;
  /** The most bytes that the current keys may have. */
  readonly maxBytes?: number;
  /** The same for those and their history together. Default: twice `maxBytes`, and at least 16 MiB more. */
  readonly maxTotalBytes?: number;
}

/** A quota and its usage. A bound of 0 means that there is none. */
export interface Quota extends Required<QuotaBounds> {
  readonly prefix: Uint8Array;
  readonly keys: number;
  readonly liveBytes: number;
  /** What was replaced or deleted since the quota was set, and is not compacted yet. */
  readonly historyBytes: number;
  /** The keys that the quota found are still being counted, so `keys` and `liveBytes` are too low. */
  readonly isCounting: boolean;
  /**
   * The caller may not read the whole prefix, so the usage is given as 0. Only `listOwn` lists such quotas.
   */
  readonly isUsageHidden: boolean;
}

/** The bound on leases holds for the cluster, and the others for each member. */
export interface UserBounds {
  readonly callsPerSec?: number;
  /** Requests, responses and events all count. */
  readonly bytesPerSec?: number;
  readonly maxWatches?: number;
  readonly maxLeases?: number;
}

/** The limits of a user. A bound of 0 means that there is none. */
export interface UserLimit extends Required<UserBounds> {
  readonly user: string;
  /** The user's leases that count towards `maxLeases`. */
  readonly leases: number;
}

const QUOTA_RULES: Rules<QuotaBounds> = { maxKeys: is.count, maxBytes: is.count, maxTotalBytes: is.count };
const USER_RULES: Rules<UserBounds> = {
  callsPerSec: is.count,
  bytesPerSec: is.count,
  maxWatches: is.count,
  maxLeases: is.count,
};

/**
 * Bounds what the keys under a prefix may take up. A write beyond a quota fails with QUOTA_EXCEEDED. Against
 * etcd, these methods fail with an error for which `isUnsupported` is true.
 */
export class Quotas {
  readonly #rpc: RpcClient;

  /** @internal */
  constructor(rpc: RpcClient) {
    this.#rpc = rpc;
  }

  /** Creates the quota of a prefix, or replaces all its bounds. Needs root. */
  async set(prefix: Bytes, bounds: QuotaBounds, options: CallOptions = {}): Promise<Quota> {
    const request = { prefix: copyBytes(prefix), ...checkOptions(bounds, QUOTA_RULES) };
    return toQuota((await this.#rpc.unary(QUORATE.QuotaSet, request, 'write', callOptions(options))).quota!);
  }

  /** The quotas whose prefixes begin with `prefix`, in order. Needs read access to all keys under it. */
  async list(prefix: Bytes = '', options: CallOptions = {}): Promise<readonly Quota[]> {
    return this.#query({ prefix: copyBytes(prefix) }, options);
  }

  /** The quotas on any key that the caller may read or write, in order. Every user may ask for them. */
  listOwn(options: CallOptions = {}): Promise<readonly Quota[]> {
    return this.#query({ own: true }, options);
  }

  /**
   * Removes a quota, and keeps its keys. Needs root.
   * @throws ClientError QUOTA_NOT_FOUND
   */
  async delete(prefix: Bytes, options: CallOptions = {}): Promise<Header> {
    const request = { prefix: copyBytes(prefix) };
    return toHeader(
      (await this.#rpc.unary(QUORATE.QuotaDelete, request, 'write', callOptions(options))).header,
    );
  }

  async #query(request: wire.Init<wire.QuotaListRequest>, options: CallOptions): Promise<Quota[]> {
    return (await this.#rpc.unary(QUORATE.QuotaList, request, 'read', callOptions(options))).quotas.map(
      toQuota,
    );
  }
}

/**
 * Bounds what a user may ask of the cluster while authentication is on. The role root is exempt. Against
 * etcd, these methods fail with an error for which `isUnsupported` is true.
 */
export class UserLimits {
  readonly #rpc: RpcClient;

  /** @internal */
  constructor(rpc: RpcClient) {
    this.#rpc = rpc;
  }

  /**
   * Replaces all limits of a user. Needs root.
   * @throws ClientError USER_NOT_FOUND
   */
  async set(user: string, bounds: UserBounds, options: CallOptions = {}): Promise<Header> {
    const request = { user, ...checkOptions(bounds, USER_RULES) };
    return toHeader((await this.#rpc.unary(QUORATE.LimitSet, request, 'write', callOptions(options))).header);
  }

  /** The limits of a user, or null if it has none. A user may ask for its own. */
  async get(user: string, options: CallOptions = {}): Promise<UserLimit | null> {
    if (user === '') throw localError('INVALID_ARGUMENT', 'the name of a user must not be empty');
    return (await this.#query(user, options))[0] ?? null;
  }

  /** The users that have limits, in order of name. Needs root. */
  list(options: CallOptions = {}): Promise<readonly UserLimit[]> {
    return this.#query('', options);
  }

  /**
   * Removes all limits of a user. Needs root.
   * @throws ClientError USER_NOT_FOUND
   */
  delete(user: string, options: CallOptions = {}): Promise<Header> {
    return this.set(user, {}, options);
  }

  async #query(user: string, options: CallOptions): Promise<UserLimit[]> {
    return (await this.#rpc.unary(QUORATE.LimitList, { user }, 'read', callOptions(options))).limits.map(
      toLimit,
    );
  }
}

function toQuota(quota: wire.Quota): Quota {
  return printable({
    prefix: quota.prefix,
    maxKeys: toCount(quota.maxKeys),
    maxBytes: toCount(quota.maxBytes),
    maxTotalBytes: toCount(quota.maxTotalBytes),
    keys: toCount(quota.keys),
    liveBytes: toCount(quota.liveBytes),
    historyBytes: toCount(quota.historyBytes),
    isCounting: quota.counting,
    isUsageHidden: quota.usageHidden,
  });
}

function toLimit(limit: wire.UserLimit): UserLimit {
  return {
    user: limit.user,
    callsPerSec: toCount(limit.callsPerSec),
    bytesPerSec: toCount(limit.bytesPerSec),
    maxWatches: toCount(limit.maxWatches),
    maxLeases: toCount(limit.maxLeases),
    leases: toCount(limit.leases),
  };
}
