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

/** A deleted range, with keys as `keyText`. */
interface Deletion {
  readonly begin: string;
  /** Exclusive, or null if unbounded. A range that ends at or before `begin` is empty. */
  readonly end: string | null;
  /** Index of the operation in the current branch that contains this deletion. */
  owner: number;
}

/** The writes of a branch, nested txns included. `puts` maps each key to its owner. */
interface WriteSet {
  readonly puts: Map<string, number>;
  readonly deletions: Deletion[];
}

/** Limits writes merged up from nested txns, over all levels, to about 50 ms of work. */
const MAX_MERGED_WRITES = 100_000;

/**
 * A txn may not put a key twice, or put and delete it, at any depth (sem-057; see `docs/compatibility.md`).
 * The two branches of one txn exclude each other, so they never conflict (sem-058).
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
  private mergedCount = 0;

  /** Returns the writes of a branch, or null if two of them conflict. */
  writeSet(steps: readonly TxnStep[]): WriteSet | null {
    const all: WriteSet = { puts: new Map(), deletions: [] };
    for (const [owner, step] of steps.entries()) {
      if (step.kind === 'delete-range') all.deletions.push(deletionOf(step, owner));
      else if (step.kind === 'put') {
        if (!addPut(all, keyText(step.key), owner)) return null;
      } else if (step.kind === 'txn') {
        for (const branch of [step.success, step.failure]) {
          const nested = this.writeSet(branch);
          if (nested === null || !this.merge(nested, all, owner)) return null;
        }
      }
    }
    return collide(all) ? null : all;
  }

  private merge(nested: WriteSet, all: WriteSet, owner: number): boolean {
    this.mergedCount += nested.puts.size + nested.deletions.length;
    if (this.mergedCount > MAX_MERGED_WRITES) {
      this.refusal = 'TOO_MANY_OPERATIONS';
      return false;
    }
    for (const key of nested.puts.keys()) if (!addPut(all, key, owner)) return false;
    for (const deletion of nested.deletions) {
      deletion.owner = owner;
      all.deletions.push(deletion);
    }
    return true;
  }
}

/** @returns false when another operation puts the key */
function addPut({ puts }: WriteSet, key: string, owner: number): boolean {
  const other = puts.get(key);
  if (other !== undefined && other !== owner) return false;
  puts.set(key, owner);
  return true;
}

/**
 * Whether a put falls inside another owner's deletion. Sweeps in key order, tracking the deletion that
 * reaches furthest and the furthest one of a different owner.
 */
function collide({ puts, deletions }: WriteSet): boolean {
  if (puts.size === 0 || deletions.length === 0) return false;
  const ordered = deletions.toSorted((one, other) => compareText(one.begin, other.begin));
  let next = 0;
  let furthest: Deletion | null = null;
  let second: Deletion | null = null;
  for (const [key, owner] of [...puts].sort(([one], [other]) => compareText(one, other))) {
    for (; next < ordered.length && ordered[next]!.begin <= key; next++) {
      const deletion = ordered[next]!;
      if (furthest === null || reachesBeyond(deletion, furthest.end)) {
        if (furthest !== null && furthest.owner !== deletion.owner) second = furthest;
        furthest = deletion;
      } else if (
        deletion.owner !== furthest.owner &&
        (second === null || reachesBeyond(deletion, second.end))
      ) {
        second = deletion;
      }
    }
    const covering = furthest?.owner === owner ? second : furthest;
    if (covering !== null && reachesBeyond(covering, key)) return true;
  }
  return false;
}

function reachesBeyond({ end }: Deletion, key: string | null): boolean {
  return key !== null && (end === null || end > key);
}

function compareText(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0;
}

function deletionOf({ key, rangeEnd }: DeleteRangeOperation, owner: number): Deletion {
  const begin = keyText(key);
  if (rangeEnd.length === 0) return { begin, end: `${begin}\0`, owner };
  return { begin, end: rangeEnd.length === 1 && rangeEnd[0] === 0 ? null : keyText(rangeEnd), owner };
}
