/**
 * Transactions written as functions. All reads of a run see one revision, and its writes wait in memory. They
 * are then sent in one `Txn`, on condition that everything read is unchanged.
 */
import { type Bytes, copyBytes, idOf } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { localError } from '../base/errors.ts';
import type { AbortOptions } from '../base/options.ts';
import { copyRange, type KeyRange, type KeySelector, oneKey, rangeContains } from '../base/range.ts';
import { KeyValue, type RangeResult } from '../base/response.ts';
import { isHistoryLost, throwIfAborted } from '../base/waiting.ts';
import { untilWon } from '../keyspace/contention.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { checkLifetime, type TtlOptions } from '../kv/kv.ts';
import type { PutOptions } from '../kv/request.ts';
import { type Comparison, compare, type Op, op } from '../kv/txn.ts';

export interface TransactOptions extends AbortOptions {
  /**
   * The guard of a lock or leadership. If it is false, nothing is written and the call fails with LOCK_LOST.
   */
  readonly guard?: Comparison | undefined;
}

/** How long a key lives. Without any of these, it stays until it is deleted. */
export type Lifetime = Pick<PutOptions, 'lease' | 'ignoreLease'> & TtlOptions;

/** What the function of `transact` gets. It may read and write as many keys as one `txn`: 128 by default. */
export interface Transaction {
  /** One key, or null. A key that this run has put has the new value, and 0 for its revisions. */
  get(key: Bytes): Promise<KeyValue | null>;
  /** The keys of a range, in key order. A key that another writer adds or removes there is a conflict too. */
  range(selector: KeySelector): Promise<KeyValue[]>;
  /** Sets a key when the transaction commits. */
  put(key: Bytes, value: Bytes, options?: Lifetime): void;
  /** Deletes one key when the transaction commits. */
  delete(key: Bytes): void;
}

const RULES: Rules<TransactOptions> = { guard: is.object, signal: is.signal };
/** @internal */
export const LIFETIME_RULES: Rules<Lifetime> = { lease: is.id, ignoreLease: is.boolean, ttlSec: is.positive };

/** @internal */
export async function transact<T>(
  client: Keyspace,
  work: (tx: Transaction) => T | Promise<T>,
  options: TransactOptions,
): Promise<T> {
  const { guard, signal } = checkOptions(options, RULES);
  const { result } = await untilWon(signal, async () => {
    throwIfAborted(signal);
    const run = new Run(client, signal);
    const [outcome] = await Promise.allSettled([Promise.try(work, run)]);
    run.isOver = true;
    // Also if `work` has caught the error of that read.
    if (run.hasLostSnapshot) return null;
    if (outcome.status === 'rejected') throw outcome.reason;
    return (await run.commit(guard)) ? { result: outcome.value } : null;
  });
  return result;
}

interface Write {
  readonly key: Uint8Array;
  /** Null for a deletion. */
  readonly value: Uint8Array | null;
  readonly lifetime: Lifetime;
}

class Run implements Transaction {
  isOver = false;
  /** A compaction or a restore has taken away the revision that it reads. */
  hasLostSnapshot = false;
  private readonly client: Keyspace;
  private readonly signal: AbortSignal | undefined;
  /** Settles with the first read, which decides the revision of all others. */
  private firstRead: Promise<RangeResult> | undefined;
  /** By the key or range that each is about. */
  private readonly conditions = new Map<string, Comparison>();
  private readonly writes = new Map<string, Write>();
  private readonly added: Op[] = [];

  constructor(client: Keyspace, signal: AbortSignal | undefined) {
    this.client = client;
    this.signal = signal;
  }

  async get(key: Bytes): Promise<KeyValue | null> {
    const range = oneKey(copyBytes(key));
    const write = this.writes.get(idOf(range.key));
    if (write !== undefined) return recordOf(write);
    const [kv = null] = (await this.read(range)).kvs;
    this.expect(range.key, kv?.modRevision ?? 0);
    return kv;
  }

  async range(selector: KeySelector): Promise<KeyValue[]> {
    const range = copyRange(selector);
    const written = [...this.writes].filter(([, { key }]) => rangeContains(range, key));
    const { kvs } = await this.read(range);
    const { revision } = (await this.firstRead!).header;
    // The condition on the range notices a new key, and those on the keys notice a deletion.
    this.conditions.set(
      `${idOf(range.key)}-${idOf(range.end)}`,
      compare.modRevision(range, '<', revision + 1),
    );
    for (const { key, modRevision } of kvs) this.expect(key, modRevision);
    const records = new Map<string, KeyValue | null>(kvs.map((kv) => [idOf(kv.key), kv]));
    for (const [id, write] of written) records.set(id, recordOf(write));
    return [...records.keys()].sort().flatMap((id) => records.get(id) ?? []);
  }

  put(key: Bytes, value: Bytes, options: Lifetime = {}): void {
    checkLifetime(checkOptions(options, LIFETIME_RULES));
    // The lease to keep is that of this run's last write, if there is one.
    const earlier = options.ignoreLease ? this.writes.get(idOf(key)) : undefined;
    this.write({
      key: copyBytes(key),
      value: copyBytes(value),
      lifetime: earlier?.lifetime ?? { ...options },
    });
  }

  delete(key: Bytes): void {
    this.write({ key: copyBytes(key), value: null, lifetime: {} });
  }

  /** For `Queue.push`. Like `Txn.do`, it adds an operation, on a key that the function does not use. */
  do(added: Op): void {
    this.checkIsRunning();
    this.added.push(added);
  }

  /** @returns false after a conflict */
  async commit(guard: Comparison | undefined): Promise<boolean> {
    // Reads at one revision are serializable as they are.
    if (this.writes.size + this.added.length === 0 && guard === undefined) return true;
    const { kv, lease } = this.client;
    const leaseByTtl = new Map<number, bigint>();
    const ops = [...this.added];
    for (const { key, value, lifetime } of this.writes.values()) {
      const { ttlSec, ...options } = lifetime;
      if (ttlSec !== undefined && !leaseByTtl.has(ttlSec))
        leaseByTtl.set(ttlSec, await kv.grantForKeys(key, ttlSec));
      if (ttlSec !== undefined) options.lease = leaseByTtl.get(ttlSec)!;
      ops.push(value === null ? op.delete(key) : op.put(key, value, options));
    }
    throwIfAborted(this.signal);
    const guards = guard === undefined ? [] : [guard];
    const { succeeded } = await kv
      .txn()
      .if(...this.conditions.values(), ...guards)
      .do(...ops)
      .commit();
    if (succeeded) return true;
    // If a revocation fails, the lease expires by itself.
    for (const id of leaseByTtl.values()) lease.revoke(id).catch(() => {});
    if (guard !== undefined && !(await kv.txn().if(guard).commit()).succeeded)
      throw localError('LOCK_LOST', 'the guard of the transaction is false');
    return false;
  }

  private expect(key: Uint8Array, modRevision: number): void {
    this.conditions.set(idOf(key), compare.modRevision(key, '=', modRevision));
  }

  private write(write: Write): void {
    this.checkIsRunning();
    this.writes.set(idOf(write.key), write);
  }

  private checkIsRunning(): void {
    if (this.isOver)
      throw localError('INVALID_ARGUMENT', 'the function of this transaction has already ended');
  }

  private async read(range: KeyRange): Promise<RangeResult> {
    const { client, signal } = this;
    const call = signal === undefined ? {} : { signal };
    if (this.firstRead === undefined) {
      this.firstRead = client.kv.range(range, call);
      return this.firstRead;
    }
    const { revision } = (await this.firstRead).header;
    try {
      return await client.kv.range(range, { revision, ...call });
    } catch (error) {
      this.hasLostSnapshot ||= isHistoryLost(error);
      throw error;
    }
  }
}

function recordOf({ key, value, lifetime }: Write): KeyValue | null {
  const lease = lifetime.lease ?? 0n;
  return value && new KeyValue({ key, value, lease, createRevision: 0n, modRevision: 0n, version: 0n });
}
