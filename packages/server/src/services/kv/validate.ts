/** Stateless validation of KV requests, in etcd's order. Each check returns the first error code, or null. */
import type { ErrorCode } from '@quorate/proto';
import { RangeRequest_SortOrder as SortOrder, RangeRequest_SortTarget as SortTarget } from '@quorate/proto';
import type {
  DeleteRangeOperation,
  PutOperation,
  RangeOperation,
  TxnOperation,
  TxnStep,
} from '../../apply/operations.ts';
import { isFiltered, keyText } from '../../apply/range.ts';
import { TOO_DEEP } from './requests.ts';

/** Checks the key before the sort options (sem-019). */
export function checkRange(operation: RangeOperation): ErrorCode | null {
  if (operation.key.length === 0) return 'EMPTY_KEY';
  if (operation.sortOrder < 0 || operation.sortOrder > SortOrder.DESCEND) return 'INVALID_SORT_OPTION';
  if (operation.sortTarget < 0 || operation.sortTarget > SortTarget.VALUE) return 'INVALID_SORT_OPTION';
  return null;
}

/** Refuses sorting and filters, which would need the whole range in memory (sem-036). */
export function checkRangeStream(operation: RangeOperation): ErrorCode | null {
  const refusal = checkRange(operation);
  if (refusal !== null) return refusal;
  const { sortOrder, sortTarget } = operation;
  if (sortOrder === SortOrder.DESCEND || sortTarget !== SortTarget.KEY) return 'RANGE_STREAM_SORT';
  return isFiltered(operation) ? 'RANGE_STREAM_FILTER' : null;
}

/** An ignore flag excludes giving a value or lease (sem-042). */
export function checkPut(operation: PutOperation): ErrorCode | null {
  if (operation.key.length === 0) return 'EMPTY_KEY';
  if (operation.ignoreValue && operation.value.length > 0) return 'VALUE_PROVIDED';
  if (operation.ignoreLease && operation.lease !== 0n) return 'LEASE_PROVIDED';
  return null;
}

export function checkDeleteRange(operation: DeleteRangeOperation): ErrorCode | null {
  return operation.key.length === 0 ? 'EMPTY_KEY' : null;
}

/** Checks the size and every operation, then duplicate writes in either branch (sem-054..059). */
export function checkTxn(operation: TxnOperation, maxTxnOps: number): ErrorCode | null {
  return checkTxnShape(operation, maxTxnOps) ?? checkTxnOverlaps(operation);
}

/** Each level uses up the length of its longest list; nested txns get the remainder (sem-054). */
function checkTxnShape(operation: TxnOperation, opsLeft: number): ErrorCode | null {
  if (operation === TOO_DEEP) return 'TOO_MANY_OPERATIONS';
  const { compare, success, failure } = operation;
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > opsLeft) return 'TOO_MANY_OPERATIONS';
  for (const { key } of compare) {
    if (key.length === 0) return 'EMPTY_KEY';
  }
  return checkBranch(success, opsLeft - longest) ?? checkBranch(failure, opsLeft - longest);
}

function checkBranch(steps: readonly TxnStep[], opsLeft: number): ErrorCode | null {
  for (const step of steps) {
    const refusal = checkStep(step, opsLeft);
    if (refusal !== null) return refusal;
  }
  return null;
}

function checkStep(step: TxnStep, opsLeft: number): ErrorCode | null {
  switch (step.kind) {
    case 'range':
      return checkRange(step);
    case 'put':
      return checkPut(step);
    case 'delete-range':
      return checkDeleteRange(step);
    case 'txn':
      return checkTxnShape(step, opsLeft);
    case 'none':
      return 'KEY_NOT_FOUND';
  }
}

/** Sorts after the `keyText` of every key. */
const NO_END = '\u0100';

/** A deleted range, with keys as `keyText`. */
interface Deletion {
  readonly begin: string;
  /** Exclusive. A range that ends at or before `begin` is empty. */
  readonly end: string;
  rank: number;
}

/**
 * The writes of a branch, nested txns included. `puts` maps each key to its rank. A put conflicts with the
 * deletions of lower ranks: the branch's own deletions have rank 0, then come its nested txns in order, and
 * then its own puts.
 */
interface WriteSet {
  readonly puts: Map<string, number>;
  readonly deletions: Deletion[];
}

/** Limits writes merged up from nested txns, over all levels, to about 50 ms of work. */
const MAX_MERGED_WRITES = 100_000;

/**
 * A txn may not put a key twice, or put and delete it, at any depth (sem-057; see `docs/compatibility.md`).
 * The two branches of one txn exclude each other, so they never conflict (sem-058). As in etcd, a nested txn
 * may delete what an earlier one has put (sem-060). Dapr relies on that.
 */
function checkTxnOverlaps(operation: TxnOperation): ErrorCode | null {
  if (operation.success.length < 2 && operation.failure.length < 2 && !hasNested(operation)) return null;
  const check = new OverlapCheck();
  for (const branch of [operation.success, operation.failure]) {
    if (check.writeSet(branch) === null) return check.refusal;
  }
  return null;
}

function hasNested(operation: TxnOperation): boolean {
  return operation.success[0]?.kind === 'txn' || operation.failure[0]?.kind === 'txn';
}

class OverlapCheck {
  refusal: ErrorCode = 'DUPLICATE_KEY';
  #mergedCount = 0;

  /** Returns the writes of a branch, or null if two of them conflict. */
  writeSet(steps: readonly TxnStep[]): WriteSet | null {
    const all: WriteSet = { puts: new Map(), deletions: [] };
    for (const [at, step] of steps.entries()) {
      if (step.kind === 'delete-range') all.deletions.push(deletionOf(step));
      else if (step.kind === 'put') {
        if (!addPut(all, keyText(step.key), steps.length + at + 1)) return null;
      } else if (step.kind === 'txn') {
        for (const branch of [step.success, step.failure]) {
          const nested = this.writeSet(branch);
          if (nested === null || !this.#merge(nested, all, at + 1)) return null;
        }
      }
    }
    return collide(all, steps.length) ? null : all;
  }

  #merge(nested: WriteSet, all: WriteSet, rank: number): boolean {
    this.#mergedCount += nested.puts.size + nested.deletions.length;
    if (this.#mergedCount > MAX_MERGED_WRITES) {
      this.refusal = 'TOO_MANY_OPERATIONS';
      return false;
    }
    for (const key of nested.puts.keys()) if (!addPut(all, key, rank)) return false;
    for (const deletion of nested.deletions) {
      deletion.rank = rank;
      all.deletions.push(deletion);
    }
    return true;
  }
}

/** @returns false when another operation puts the key */
function addPut({ puts }: WriteSet, key: string, rank: number): boolean {
  const other = puts.get(key);
  if (other !== undefined && other !== rank) return false;
  puts.set(key, rank);
  return true;
}

/**
 * Whether a put falls inside a deletion of a lower rank. Sweeps in key order, and keeps how far the deletions
 * up to each rank reach in a Fenwick tree.
 */
function collide({ puts, deletions }: WriteSet, stepCount: number): boolean {
  if (puts.size === 0 || deletions.length === 0) return false;
  const ordered = deletions.toSorted((one, other) => compareText(one.begin, other.begin));
  const ends = new Array<string>(stepCount + 2).fill('');
  let next = 0;
  for (const [key, rank] of [...puts].sort(([one], [other]) => compareText(one, other))) {
    for (; next < ordered.length && ordered[next]!.begin <= key; next++) {
      const deletion = ordered[next]!;
      for (let at = deletion.rank + 1; at < ends.length && ends[at]! < deletion.end; at += at & -at)
        ends[at] = deletion.end;
    }
    for (let at = Math.min(rank, stepCount + 1); at > 0; at -= at & -at) if (ends[at]! > key) return true;
  }
  return false;
}

function compareText(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0;
}

function deletionOf({ key, rangeEnd }: DeleteRangeOperation): Deletion {
  const begin = keyText(key);
  if (rangeEnd.length === 0) return { begin, end: `${begin}\0`, rank: 0 };
  return { begin, end: rangeEnd.length === 1 && rangeEnd[0] === 0 ? NO_END : keyText(rangeEnd), rank: 0 };
}
