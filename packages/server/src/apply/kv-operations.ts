/** The definitions of etcd's operations on keys. `kv.ts` and `txn.ts` do their work. */
import type { Store } from '@quorate/mvcc';
import { DomainError } from '../errors.ts';
import type { Failpoint } from '../failures/failpoints.ts';
import { type Definition, PUT_BYTES } from '../operation/definition.ts';
import { EntryError, flag, flags, type Reader, type Writer } from '../operation/fields.ts';
import { accessOfStep } from './access.ts';
import { AnswerLimit } from './answer-limit.ts';
import { type Answer, applyDeleteRange, applyPut, type Leases } from './kv.ts';
import {
  type CompactOperation,
  type Compare,
  type DeleteRangeOperation,
  MAX_TXN_DEPTH,
  type PutOperation,
  type TxnOperation,
  type TxnStep,
} from './kv-types.ts';
import type { CompactOutcome, DeleteRangeOutcome, PutOutcome, TxnOutcome } from './results.ts';
import { applyTxn } from './txn.ts';

export interface State {
  readonly store: Store;
  readonly leases: Leases;
  readonly failpoint: Failpoint;
}

/** The codes of the steps that exist only within a txn. */
const STEP_NONE = 0;
export const STEP_RANGE = 11;

export const PUT: Definition<PutOperation, State, PutOutcome> = {
  kind: 'put',
  code: 1,
  level: 0,
  whenCorrupt: 'refused',
  whenFollowing: 'refused',
  write(out, put) {
    out.byte(flags(put.prevKv, put.ignoreValue, put.ignoreLease, put.lease !== 0n));
    if (put.lease !== 0n) out.int64(put.lease);
    out.bytes(put.key);
    out.bytes(put.value);
  },
  read(input) {
    const bits = input.byte();
    const lease = flag(bits, 3) ? input.int64() : 0n;
    return {
      kind: 'put',
      key: input.bytes(),
      value: input.bytes(),
      lease,
      prevKv: flag(bits, 0),
      ignoreValue: flag(bits, 1),
      ignoreLease: flag(bits, 2),
    };
  },
  access: accessOfStep,
  cost: bytesOfStep,
  apply(put, { leases }, { transaction }) {
    if (put.lease !== 0n && !leases.exists(put.lease)) throw new DomainError('LEASE_NOT_FOUND');
    return applyPut(transaction, put);
  },
};

export const DELETE_RANGE: Definition<DeleteRangeOperation, State, DeleteRangeOutcome> = {
  kind: 'delete-range',
  code: 2,
  level: 0,
  whenCorrupt: 'refused',
  whenFollowing: 'refused',
  write(out, { prevKv, key, rangeEnd }) {
    out.byte(flags(prevKv));
    out.bytes(key);
    out.bytes(rangeEnd);
  },
  read(input) {
    const prevKv = flag(input.byte(), 0);
    return { kind: 'delete-range', key: input.bytes(), rangeEnd: input.bytes(), prevKv };
  },
  access: accessOfStep,
  cost: () => 'frees',
  apply: (operation, _, { transaction, isAwaited }) =>
    applyDeleteRange(transaction, operation, answerOf(operation, isAwaited)),
};

export const TXN: Definition<TxnOperation, State, TxnOutcome> = {
  kind: 'txn',
  code: 3,
  level: 0,
  whenCorrupt: 'refused',
  whenFollowing: 'refused',
  write: writeTxn,
  read: (input) => readTxn(input, 0),
  access: accessOfStep,
  cost: (txn) => bytesOfStep(txn) || 'frees',
  apply: (txn, { store, leases, failpoint }, { transaction, isAwaited }) =>
    applyTxn(transaction, leases, store, txn, answerOf(txn, isAwaited), failpoint),
};

export const COMPACT: Definition<CompactOperation, State, CompactOutcome> = {
  kind: 'compact',
  code: 4,
  level: 0,
  whenCorrupt: 'refused',
  whenFollowing: 'refused',
  write(out, { physical, revision }) {
    out.byte(flags(physical));
    out.number(revision);
  },
  read: (input) => ({ kind: 'compact', physical: flag(input.byte(), 0), revision: input.number() }),
  access: () => null,
  cost: () => 'frees',
  apply({ revision }, { store }, { transaction }) {
    if (revision <= store.compactRevision || store.gaps.has(revision)) throw new DomainError('COMPACTED');
    if (revision > store.revision) throw new DomainError('FUTURE_REVISION');
    transaction.compact(revision);
    return { kind: 'compact', revision: store.revision };
  },
};

/** Only puts count, and of a txn only its costlier branch (sem-174 to sem-176). */
function bytesOfStep(step: TxnStep): number {
  if (step.kind === 'put') return PUT_BYTES + step.key.length + step.value.length;
  return step.kind === 'txn' ? Math.max(bytesOfBranch(step.success), bytesOfBranch(step.failure)) : 0;
}

function bytesOfBranch(steps: readonly TxnStep[]): number {
  let sum = 0;
  for (const step of steps) sum += bytesOfStep(step);
  return sum;
}

function answerOf({ maxAnswerBytes }: DeleteRangeOperation | TxnOperation, isAwaited: boolean): Answer {
  return { isAwaited, limit: maxAnswerBytes === undefined ? null : new AnswerLimit(maxAnswerBytes) };
}

function writeTxn(out: Writer, txn: TxnOperation): void {
  out.number(txn.compare.length);
  for (const compare of txn.compare) {
    out.number(compare.result);
    out.number(compare.target);
    out.bytes(compare.key);
    out.bytes(compare.rangeEnd);
    out.int64(compare.number);
    out.bytes(compare.value);
  }
  writeBranch(out, txn.success);
  writeBranch(out, txn.failure);
}

function writeBranch(out: Writer, steps: readonly TxnStep[]): void {
  out.number(steps.length);
  for (const step of steps) writeStep(out, step);
}

/** The depth limit must be at least that of requests, or a committed entry could be undecodable. */
function readTxn(input: Reader, depth: number): TxnOperation {
  if (depth > MAX_TXN_DEPTH) throw new EntryError('txn is nested too deeply');
  const compare = input.list(
    (): Compare => ({
      result: input.number(),
      target: input.number(),
      key: input.bytes(),
      rangeEnd: input.bytes(),
      number: input.int64(),
      value: input.bytes(),
    }),
  );
  const success = input.list(() => readStep(input, depth));
  const failure = input.list(() => readStep(input, depth));
  return { kind: 'txn', compare, success, failure };
}

function writeStep(out: Writer, step: TxnStep): void {
  switch (step.kind) {
    case 'none':
      out.byte(STEP_NONE);
      return;
    case 'range':
      out.byte(STEP_RANGE);
      out.byte(flags(step.serializable, step.keysOnly, step.countOnly));
      out.bytes(step.key);
      out.bytes(step.rangeEnd);
      out.number(step.limit);
      out.number(step.revision);
      out.number(step.sortOrder);
      out.number(step.sortTarget);
      out.number(step.minModRevision);
      out.number(step.maxModRevision);
      out.number(step.minCreateRevision);
      out.number(step.maxCreateRevision);
      return;
    case 'put':
      out.byte(PUT.code);
      PUT.write(out, step);
      return;
    case 'delete-range':
      out.byte(DELETE_RANGE.code);
      DELETE_RANGE.write(out, step);
      return;
    case 'txn':
      out.byte(TXN.code);
      writeTxn(out, step);
  }
}

function readStep(input: Reader, depth: number): TxnStep {
  const code = input.byte();
  if (code === PUT.code) return PUT.read(input);
  if (code === DELETE_RANGE.code) return DELETE_RANGE.read(input);
  if (code === TXN.code) return readTxn(input, depth + 1);
  if (code === STEP_NONE) return { kind: 'none' };
  if (code === STEP_RANGE) {
    const bits = input.byte();
    return {
      kind: 'range',
      key: input.bytes(),
      rangeEnd: input.bytes(),
      limit: input.number(),
      revision: input.number(),
      sortOrder: input.number(),
      sortTarget: input.number(),
      serializable: flag(bits, 0),
      keysOnly: flag(bits, 1),
      countOnly: flag(bits, 2),
      minModRevision: input.number(),
      maxModRevision: input.number(),
      minCreateRevision: input.number(),
      maxCreateRevision: input.number(),
    };
  }
  throw new EntryError(`txn step ${code} is not known`);
}
