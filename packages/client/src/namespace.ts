/** What a client and its namespaces have in common: keys, leases, watches, and what is built on them. */

import type { Rate } from '@quorate/procedures';
import { EMPTY_BYTES } from '@quorate/proto';
import { type Bytes, concatBytes, toBytes } from './base/bytes.ts';
import type { Clock } from './base/clock.ts';
import type { AbortOptions, CallOptions } from './base/options.ts';
import { type KeySelector, toRange } from './base/range.ts';
import {
  type LeaderOptions,
  type LeaderScope,
  type LockOptions,
  type LockScope,
  whileLeader,
  withLock,
} from './concurrency/scopes.ts';
import { Collection } from './data/collection.ts';
import { sharedKeyValue } from './data/read-only.ts';
import { type Transaction, type TransactOptions, transact } from './data/transact.ts';
import type { CollectionOptions } from './data/value-format.ts';
import { openView, type View } from './data/view.ts';
import type { Keyspace } from './keyspace/keyspace.ts';
import { KeyPrefix } from './kv/key-prefix.ts';
import { Kv } from './kv/kv.ts';
import { Leases } from './lease/lease.ts';
import { withPermit } from './recipes/permits.ts';
import { RateLimiter } from './recipes/rate-limit/rate-limiter.ts';
import type { ScheduleOptions, TickScope } from './recipes/schedule/schedule.ts';
import { type ShardScope, type ShardsOptions, shards } from './recipes/shards/shards.ts';
import { clusterTime } from './rpc/cluster-time.ts';
import type { RpcClient } from './rpc/rpc-client.ts';
import type { Watch, WatchOptions } from './watch/watch.ts';

/** The keys under a prefix, named without it. A `Client` is the namespace of all keys. */
export abstract class Namespace implements Keyspace {
  /** What the store has before each of these keys. It is empty for a client. */
  readonly keyPrefix: Uint8Array;
  /** Reads and writes keys. */
  abstract readonly kv: Kv;
  /** Grants and renews leases, which all namespaces share. */
  abstract readonly lease: Leases;
  /** @internal */
  abstract readonly rpc: RpcClient;

  /** @internal For the recipes. */
  get clock(): Clock {
    return this.rpc.clock;
  }

  /** @internal */
  constructor(keyPrefix: Uint8Array = EMPTY_BYTES) {
    this.keyPrefix = keyPrefix;
  }

  /**
   * Watches one key or a range. The watch begins at once, and goes on until it is cancelled or fails for
   * good.
   */
  abstract watch(selector: KeySelector, options?: WatchOptions): Watch;

  /** Resolves when a selected key may have changed after `revision`, or after `waitMs`. */
  abstract waitForChange(
    selector: KeySelector,
    revision: number,
    waitMs: number,
    signal?: AbortSignal,
    recheckMs?: number,
  ): Promise<void>;

  /**
   * The cluster's time in milliseconds since 1970, whatever this program's clock says. It never falls. A
   * member is asked at most every few seconds, so most calls cost nothing.
   * @returns null on etcd, and while the cluster has a member of a release without that clock
   */
  now(options: CallOptions = {}): Promise<number | null> {
    return clusterTime(this.rpc, options);
  }

  /**
   * The keys under `prefix`, for reads, writes, watches, locks and recipes. It shares this client's
   * connections, and needs no closing.
   */
  namespace(prefix: Bytes): Namespace {
    return new Nested(this, prefix);
  }

  /**
   * Reads the selected keys into memory, and keeps them up to date until the view is closed. The signal
   * bounds only the first reading.
   */
  view(selector: KeySelector, options: AbortOptions = {}): Promise<View> {
    return openView(this, selector, sharedKeyValue, options);
  }

  /**
   * Runs `work` as a serializable transaction: its writes are applied together, and only if nothing that it
   * read has changed. Otherwise it runs again, so it should have no other effects.
   * @returns what `work` returned in the run that counted
   * @throws what `work` throws, without writing anything; ClientError LOCK_LOST if the `guard` is false
   */
  transact<T>(work: (tx: Transaction) => T | Promise<T>, options: TransactOptions = {}): Promise<T> {
    return transact(this, work, options);
  }

  /**
   * Waits for a lock, through any outage, and holds it while `work` runs once.
   * @returns what `work` returned
   * @throws what `work` throws; ClientError LOCK_LOST if the lock was lost before `work` had ended, or
   *   WAIT_TIMED_OUT
   */
  withLock<T>(name: Bytes, work: (held: LockScope) => T | Promise<T>, options: LockOptions = {}): Promise<T> {
    return withLock(this, name, work, options);
  }

  /**
   * Like `withLock`, but up to `limit` callers hold it at once. They are served in the order of their
   * arrival.
   * @throws as `withLock` does; ClientError INVALID_ARGUMENT while other callers use another `limit`
   */
  withPermit<T>(
    name: string,
    limit: number,
    work: (held: LockScope) => T | Promise<T>,
    options: LockOptions = {},
  ): Promise<T> {
    return withPermit(this, name, limit, work, options);
  }

  /** Admits at most `limit` calls for each key within any `perMs`, counted over all programs. */
  rateLimiter(name: string, rate: Rate): RateLimiter {
    return new RateLimiter(this, name, rate);
  }

  /**
   * Runs `work` at each tick of a cron expression, in one of the programs that make this call. Ticks never
   * overlap, and one whose runner died is run again. It resolves when the signal is aborted and `work` has
   * ended.
   */
  async schedule(
    name: string,
    cron: string,
    work: (tick: TickScope) => unknown,
    options: ScheduleOptions = {},
  ): Promise<void> {
    // Its two libraries would slow down the start of every program.
    const loading = import('./recipes/schedule/schedule.ts');
    this.clock.waitFor?.(loading);
    const { schedule } = await loading;
    return schedule(this, name, cron, work, options);
  }

  /**
   * Divides `count` shards evenly among the programs that make this call, and runs `work` for each that this
   * one owns. A shard moves once `work` has ended after its signal. It resolves when the caller's signal is
   * aborted and all `work` has ended.
   * @throws ClientError INVALID_ARGUMENT while other callers use another `count`
   */
  shards(
    name: string,
    count: number,
    work: (owned: ShardScope) => unknown,
    options: ShardsOptions = {},
  ): Promise<void> {
    return shards(this, name, count, work, options);
  }

  /**
   * Campaigns, and runs `work` each time that this call leads. After a loss of leadership, or if `work` fails
   * because of an outage, it waits for `work` to end and campaigns again. It resigns and resolves when the
   * signal is aborted, or when `work` returns while it leads.
   * @throws any other error of `work`
   */
  whileLeader(
    name: Bytes,
    work: (leading: LeaderScope) => unknown,
    options: LeaderOptions = {},
  ): Promise<void> {
    return whileLeader(this, name, work, options);
  }

  /** The keys under `prefix` as typed values. They are stored as JSON, unless a `codec` is given. */
  collection<Value = unknown, Input = Value>(
    prefix: Bytes,
    options: CollectionOptions<Value, Input> = {},
  ): Collection<Value, Input> {
    return new Collection(this.namespace(prefix), options);
  }
}

class Nested extends Namespace {
  readonly kv: Kv;
  readonly lease: Leases;
  readonly rpc: RpcClient;
  readonly #parent: Namespace;
  /** What this namespace adds to its parent's prefix. */
  readonly #own: KeyPrefix;

  constructor(parent: Namespace, prefix: Bytes) {
    super(concatBytes(parent.keyPrefix, toBytes(prefix)));
    this.#parent = parent;
    this.#own = new KeyPrefix(this.keyPrefix.subarray(parent.keyPrefix.length));
    this.rpc = parent.rpc;
    const whole = new KeyPrefix(this.keyPrefix);
    this.kv = new Kv(whole.caller(this.rpc));
    this.lease = new Leases(this.rpc, whole);
  }

  watch(selector: KeySelector, options?: WatchOptions): Watch {
    return this.#own.watch(selector, this.#parent.watch(this.#own.range(toRange(selector)), options));
  }

  waitForChange(
    selector: KeySelector,
    revision: number,
    waitMs: number,
    signal?: AbortSignal,
    recheckMs?: number,
  ): Promise<void> {
    return this.#parent.waitForChange(
      this.#own.range(toRange(selector)),
      revision,
      waitMs,
      signal,
      recheckMs,
    );
  }
}
