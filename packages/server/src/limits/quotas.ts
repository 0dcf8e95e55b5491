/**
 * The quotas of prefixes: replicated state, mirrored in memory (docs/operations/tenants.md).
 *
 * The store reports each change of a key to `change`, whatever entry makes it. At the end of the entry,
 * `settle` adds the changes to every enclosing quota, or refuses the entry. Usage is stored with the keys.
 *
 * A new quota counts the keys that it finds a few thousand at a time, each time in a log entry of its own, so
 * that other writes go on in between. A change of a key that is yet to be counted is left to that count.
 */
import {
  commonPrefixLength,
  compareBytes,
  type KeyMeter,
  prefixEnd,
  type Steps,
  type Store,
  type WriteTransaction,
} from '@quorate/mvcc';
import { DomainError } from '../errors.ts';
import type { QuotaSetOperation } from './operations.ts';
import { PrefixQuota, QUOTAS_TABLE } from './quota.ts';

/** Every member must use the same number, as it decides which writes are refused during a count. */
const KEYS_PER_COUNT = 2_048;
/** About what the store adds to each version. Without it, tiny values could fill the store unnoticed. */
const VERSION_BYTES = 64;

/** What the entry that is being applied has done within one quota. */
interface Change {
  keys: number;
  bytes: number;
  historyBytes: number;
  hasPut: boolean;
}

type QuotaStore = Pick<Store, 'scanMeta' | 'compactRevision'>;

export class Quotas implements KeyMeter {
  readonly #store: QuotaStore;
  /** In order of prefix. */
  #all: PrefixQuota[] = [];
  #uncounted: PrefixQuota | null = null;
  readonly #changes = new Map<PrefixQuota, Change>();

  constructor(store: QuotaStore) {
    this.#store = store;
    this.reload();
  }

  /** Reads the table again after a snapshot has replaced the store. */
  reload(): void {
    this.#all = [];
    this.#store.scanMeta(QUOTAS_TABLE, (key, row) => this.#all.push(PrefixQuota.fromRow(key, row)) > 0);
    this.#link();
  }

  /** Whether the leader should propose a `quota-count`. */
  get isCounting(): boolean {
    return this.#uncounted !== null;
  }

  get(prefix: Uint8Array): PrefixQuota | null {
    const quota = this.#innermost(prefix);
    return quota?.prefix.length === prefix.length ? quota : null;
  }

  /** The quotas whose prefixes begin with `prefix`, in order. */
  within(prefix: Uint8Array): PrefixQuota[] {
    return this.#all.filter((quota) => startsWith(quota.prefix, prefix));
  }

  *applySet(transaction: WriteTransaction, operation: QuotaSetOperation): Steps<void> {
    const fresh = new PrefixQuota(operation.prefix, operation);
    const quota = this.get(operation.prefix) ?? fresh;
    yield* countMore(transaction, quota);
    if (quota === fresh) this.#all.splice(this.#countUpTo(quota.prefix), 0, quota);
    quota.bounds = fresh.bounds;
    transaction.putMeta(QUOTAS_TABLE, quota.key, quota.row);
    this.#link();
  }

  *applyCount(transaction: WriteTransaction): Steps<void> {
    const quota = this.#uncounted;
    if (quota === null) return;
    yield* countMore(transaction, quota);
    transaction.putMeta(QUOTAS_TABLE, quota.key, quota.row);
    if (quota.cursor === null) this.#link();
  }

  /** @throws DomainError QUOTA_NOT_FOUND */
  applyDelete(transaction: WriteTransaction, prefix: Uint8Array): void {
    const quota = this.get(prefix);
    if (quota === null) throw new DomainError('QUOTA_NOT_FOUND');
    transaction.removeMeta(QUOTAS_TABLE, quota.key);
    this.#all.splice(this.#all.indexOf(quota), 1);
    this.#link();
  }

  /** Begins to meter a new transaction. */
  meter(transaction: WriteTransaction): void {
    if (this.isTouched) this.#changes.clear();
    if (this.#all.length > 0) transaction.meter = this;
  }

  /** Whether the transaction has changed a key within a quota, and so has to be settled. */
  get isTouched(): boolean {
    return this.#changes.size > 0;
  }

  covers(key: Uint8Array): boolean {
    return this.#innermost(key) !== null;
  }

  change(key: Uint8Array, before: number | null, after: number | null): void {
    const beforeBytes = before === null ? 0 : key.length + before;
    const afterBytes = after === null ? 0 : key.length + after;
    const tombstoneBytes = after === null ? key.length + VERSION_BYTES : 0;
    for (let quota = this.#innermost(key); quota !== null; quota = quota.parent) {
      const change = this.#changes.getOrInsertComputed(quota, noChange);
      if (before !== null) change.historyBytes += beforeBytes + VERSION_BYTES + tombstoneBytes;
      if (after !== null) change.hasPut = true;
      if (quota.cursor !== null && compareBytes(key, quota.cursor) >= 0) continue;
      change.keys += Number(after !== null) - Number(before !== null);
      change.bytes += afterBytes - beforeBytes;
    }
  }

  /**
   * @param mayRefuse false for a deletion, which passes even if it writes a key for its own bookkeeping
   * @throws DomainError QUOTA_EXCEEDED, after which the transaction must be aborted
   */
  settle(transaction: WriteTransaction, mayRefuse: boolean): void {
    const { compactRevision } = this.#store;
    for (const [quota, change] of this.#changes) {
      const excess = mayRefuse && change.hasPut ? excessOf(quota, change, compactRevision) : null;
      if (excess !== null)
        throw new DomainError('QUOTA_EXCEEDED', `the prefix ${quoted(quota.prefix)} may hold ${excess}`);
    }
    for (const [quota, { keys, bytes, historyBytes }] of this.#changes) {
      quota.keys += keys;
      quota.bytes += bytes;
      if (historyBytes > 0) quota.addHistory(transaction.revision, historyBytes, compactRevision);
      transaction.putMeta(QUOTAS_TABLE, quota.key, quota.row);
    }
  }

  /** The quota with the longest prefix that `key` begins with. */
  #innermost(key: Uint8Array): PrefixQuota | null {
    const count = this.#countUpTo(key);
    return count === 0 ? null : enclosing(this.#all[count - 1]!, key);
  }

  /** How many prefixes sort before `key` or equal it. */
  #countUpTo(key: Uint8Array): number {
    let low = 0;
    for (let high = this.#all.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (compareBytes(this.#all[middle]!.prefix, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  #link(): void {
    let previous: PrefixQuota | null = null;
    for (const quota of this.#all) {
      quota.parent = enclosing(previous, quota.prefix);
      previous = quota;
    }
    this.#uncounted = this.#all.find(({ cursor }) => cursor !== null) ?? null;
  }
}

function noChange(): Change {
  return { keys: 0, bytes: 0, historyBytes: 0, hasPut: false };
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return key.length >= prefix.length && commonPrefixLength(prefix, key) === prefix.length;
}

/** Every quota that encloses a key also encloses the last one that sorts before that key. */
function enclosing(last: PrefixQuota | null, key: Uint8Array): PrefixQuota | null {
  let quota = last;
  while (quota !== null && !startsWith(key, quota.prefix)) quota = quota.parent;
  return quota;
}

function* countMore(transaction: WriteTransaction, quota: PrefixQuota): Steps<void> {
  if (quota.cursor === null) return;
  const counted = yield* transaction.measureInSteps(quota.cursor, prefixEnd(quota.prefix), KEYS_PER_COUNT);
  quota.keys += counted.keys;
  quota.bytes += counted.bytes;
  quota.cursor = counted.next;
}

/** Names the bound that a write exceeds. A prefix that is above one may still shrink or stay as it is. */
function excessOf(quota: PrefixQuota, change: Change, compactRevision: number): string | null {
  const { maxKeys, maxBytes, maxTotalBytes } = quota.bounds;
  const bytes = quota.bytes + change.bytes;
  if (maxKeys > 0 && change.keys > 0 && quota.keys + change.keys > maxKeys) return `${maxKeys} keys`;
  if (maxBytes > 0 && change.bytes > 0 && bytes > maxBytes) return `${maxBytes} bytes`;
  if (maxTotalBytes > 0 && bytes + quota.historyBytes(compactRevision) + change.historyBytes > maxTotalBytes)
    return `${maxTotalBytes} bytes with its history, which a compaction frees`;
  return null;
}

function quoted(prefix: Uint8Array): string {
  return JSON.stringify(Buffer.from(prefix).toString());
}
