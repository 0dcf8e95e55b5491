/**
 * Transactions written as functions. All reads of a run see one revision, and its writes wait in memory. They
 * are then sent in one `Txn`, on condition that everything read is unchanged.
 */
import { type Bytes, copyBytes, idOf } from '../base/bytes.ts';
import { guarded } from '../base/call-hook.ts';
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
import { type Footprint, Turn } from './turns.ts';

export interface CommitOptions {
  /**
   * Is told the store's revision after the write, before the call resolves. If nothing was written, it is the
   * revision that was read.
   */
  readonly onCommit?: ((revision: number) => void) | undefined;
}

export interface TransactOptions extends AbortOptions, CommitOptions {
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

/** @internal */
export const COMMIT_RULES: Rules<CommitOptions> = { onCommit: is.function };
/** @internal */
export const TRANSACT_RULES: Rules<TransactOptions> = {
  guard: is.object,
  signal: is.signal,
  ...COMMIT_RULES,
};
/** @internal */
export const LIFETIME_RULES: Rules<Lifetime> = { lease: is.id, ignoreLease: is.boolean, ttlSec: is.positive };

/** @internal */
export async function transact<T>(
  client: Keyspace,
  work: (tx: Transaction) => T | Promise<T>,
  options: TransactOptions,
): Promise<T> {
  const { guard, signal, onCommit } = checkOptions(options, TRANSACT_RULES);
  const turn = new Turn(client);
  const attempt = async (): Promise<{ result: T; revision: number } | null> => {
    throwIfAborted(signal);
    const run = new Run(client, signal);
    const [outcome] = await Promise.allSettled([Promise.try(work, run)]);
    run.isOver = true;
    // Also if `work` has caught the error of that read.
    if (run.hasLostSnapshot) return null;
    if (outcome.status === 'rejected') throw outcome.reason;
    const revision = turn.mustYield(run) ? null : await run.commit(guard, onCommit !== undefined);
    if (revision !== null) return { result: outcome.value, revision };
    turn.claim(run);
    return null;
  };
  try {
    const { result, revision } = await untilWon(client.rpc.clock, signal, attempt, (timed) =>
      turn.take(timed, signal),
    );
    guarded(() => onCommit?.(revision));
    return result;
  } finally {
    turn.release();
  }
}

interface Write {
  readonly key: Uint8Array;
  /** Null for a deletion, and a promise while a collection validates it. */
  readonly value: Uint8Array | Promise<Uint8Array> | null;
  readonly lifetime: Lifetime;
}

/** @internal One run of a transaction's function. */
export class Run implements Transaction, Footprint {
  isOver = false;
  /** A compaction or a restore has taken away the revision that it reads. */
  hasLostSnapshot = false;
  readonly client: Keyspace;
  readonly readKeys: Uint8Array[] = [];
  readonly #signal: AbortSignal | undefined;
  /** Settles with the first read, which decides the revision of all others. */
  #firstRead: Promise<RangeResult> | undefined;
  /** By the key or range that each is about. */
  readonly #conditions = new Map<string, Comparison>();
  readonly #writes = new Map<string, Write>();
  readonly #added: Op[] = [];
  /** Those of `putLater`. A value that does not fit fails the run, even if another has replaced it. */
  readonly #validations: Promise<unknown>[] = [];

  constructor(client: Keyspace, signal: AbortSignal | undefined) {
    this.client = client;
    this.#signal = signal;
  }

  get writtenKeys(): Uint8Array[] {
    return Array.from(this.#writes.values(), ({ key }) => key);
  }

  async get(key: Bytes): Promise<KeyValue | null> {
    const range = oneKey(copyBytes(key));
    const write = this.#writes.get(idOf(range.key));
    if (write !== undefined) return recordOf(write);
    const [kv = null] = (await this.#read(range)).kvs;
    this.#expect(range.key, kv?.modRevision ?? 0);
    return kv;
  }

  async range(selector: KeySelector): Promise<KeyValue[]> {
    const range = copyRange(selector);
    const written = [...this.#writes].filter(([, { key }]) => rangeContains(range, key));
    const { kvs } = await this.#read(range);
    const { revision } = (await this.#firstRead!).header;
    // The condition on the range notices a new key, and those on the keys notice a deletion.
    this.#conditions.set(
      `${idOf(range.key)}-${idOf(range.end)}`,
      compare.modRevision(range, '<', revision + 1),
    );
    for (const { key, modRevision } of kvs) this.#expect(key, modRevision);
    const records = new Map<string, KeyValue | null>(kvs.map((kv) => [idOf(kv.key), kv]));
    for (const [id, write] of written) records.set(id, await recordOf(write));
    return [...records.keys()].sort().flatMap((id) => records.get(id) ?? []);
  }

  put(key: Bytes, value: Bytes, options: Lifetime = {}): void {
    this.#writeValue(key, copyBytes(value), options);
  }

  /** Like `put`, for a value that is still being validated. */
  putLater(key: Bytes, value: Promise<Uint8Array>, options: Lifetime): void {
    // The commit reports its failure.
    value.catch(() => {});
    this.#writeValue(key, value, options);
    this.#validations.push(value);
  }

  delete(key: Bytes): void {
    this.#write({ key: copyBytes(key), value: null, lifetime: {} });
  }

  /** For a queue. Like `Txn.if`, it adds a condition. If that is false, the function runs again. */
  if(condition: Comparison): void {
    this.#checkIsRunning();
    this.#conditions.set(`added ${this.#conditions.size}`, condition);
  }

  /** For a queue. Like `Txn.append`, it adds an operation, on a key that the function does not use. */
  append(added: Op): void {
    this.#checkIsRunning();
    this.#added.push(added);
  }

  /** @returns the revision, or null after a conflict. It may be 0 unless `needsRevision` is set. */
  async commit(guard: Comparison | undefined, needsRevision: boolean): Promise<number | null> {
    await Promise.all(this.#validations);
    // Reads at one revision are serializable as they are.
    if (this.#writes.size + this.#added.length === 0 && guard === undefined) {
      const read = await this.#firstRead?.catch(() => {});
      if (read || !needsRevision) return read?.header.revision ?? 0;
    }
    const { kv, lease } = this.client;
    const leaseByTtl = new Map<number, bigint>();
    const ops = [...this.#added];
    for (const { key, value, lifetime } of this.#writes.values()) {
      const { ttlSec, ...options } = lifetime;
      if (ttlSec !== undefined && !leaseByTtl.has(ttlSec))
        leaseByTtl.set(ttlSec, await kv.grantForKeys(key, ttlSec));
      if (ttlSec !== undefined) options.lease = leaseByTtl.get(ttlSec)!;
      ops.push(value === null ? op.delete(key) : op.put(key, await value, options));
    }
    throwIfAborted(this.#signal);
    const guards = guard === undefined ? [] : [guard];
    const { succeeded, header } = await kv
      .txn()
      .if(...this.#conditions.values(), ...guards)
      .do(...ops)
      .commit();
    if (succeeded) return header.revision;
    // If a revocation fails, the lease expires by itself.
    for (const id of leaseByTtl.values()) lease.revoke(id).catch(() => {});
    if (guard !== undefined && !(await kv.txn().if(guard).commit()).succeeded)
      throw localError('LOCK_LOST', 'the guard of the transaction is false');
    return null;
  }

  #expect(key: Uint8Array, modRevision: number): void {
    this.readKeys.push(key);
    this.#conditions.set(idOf(key), compare.modRevision(key, '=', modRevision));
  }

  #writeValue(key: Bytes, value: Write['value'], options: Lifetime): void {
    checkLifetime(checkOptions(options, LIFETIME_RULES));
    // The lease to keep is that of this run's last write, if there is one.
    const earlier = options.ignoreLease ? this.#writes.get(idOf(key)) : undefined;
    this.#write({ key: copyBytes(key), value, lifetime: earlier?.lifetime ?? { ...options } });
  }

  #write(write: Write): void {
    this.#checkIsRunning();
    this.#writes.set(idOf(write.key), write);
  }

  #checkIsRunning(): void {
    if (this.isOver)
      throw localError('INVALID_ARGUMENT', 'the function of this transaction has already ended');
  }

  async #read(range: KeyRange): Promise<RangeResult> {
    const signal = this.#signal;
    const { client } = this;
    const call = signal === undefined ? {} : { signal };
    if (this.#firstRead === undefined) {
      this.#firstRead = client.kv.range(range, call);
      return this.#firstRead;
    }
    const { revision } = (await this.#firstRead).header;
    try {
      return await client.kv.range(range, { revision, ...call });
    } catch (error) {
      this.hasLostSnapshot ||= isHistoryLost(error);
      throw error;
    }
  }
}

async function recordOf({ key, value: pending, lifetime }: Write): Promise<KeyValue | null> {
  const [value, lease] = [await pending, lifetime.lease ?? 0n];
  return value && new KeyValue({ key, value, lease, createRevision: 0n, modRevision: 0n, version: 0n });
}
