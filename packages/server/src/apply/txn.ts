/**
 * Applies a txn in three passes:
 *
 * 1. Evaluate all compares, nested ones included, on the state before the txn (sem-066).
 * 2. Check the operations on the chosen path in order, so that a refusal writes nothing (sem-068).
 * 3. Run them. Ranges see earlier writes (sem-067), and all writes share one revision (sem-052).
 *
 * Each nested response carries the revision as of its operation; a nested txn carries 0 (sem-002).
 *
 * Ranges serve only the answer. Pass 3 skips them if nobody waits for it, so whatever can refuse a range
 * belongs in pass 2 or in `answer-limit.ts`, which are the same on every member.
 *
 * Passes 1 and 3 yield wherever their work depends on the store's size, and within long lists of steps.
 */
import type { Steps, Store, WriteTransaction } from '@quorate/mvcc';
import { DomainError } from '../errors.ts';
import type { Failpoint } from '../failures/failpoints.ts';
import { compareRange, compareRecord, counterexampleOptions } from './compare.ts';
import { type Answer, addPrevious, applyDeleteRange, applyPut, currentRevision, type Leases } from './kv.ts';
import type { TxnOperation, TxnStep } from './kv-types.ts';
import { rangeOptions, shapeRangeInSteps } from './range.ts';
import type { KvOutcome, TxnOutcome } from './results.ts';

/** Plain puts are quick, but `--max-txn-ops` may allow tens of thousands. */
const PUTS_PER_YIELD = 256;

/** The branch a txn takes, and those of the nested txns on it in order of appearance. */
interface TxnPath {
  readonly succeeded: boolean;
  readonly steps: readonly TxnStep[];
  readonly nested: readonly TxnPath[];
}

/** State before the txn, for checks. */
type StoreRevisions = Pick<Store, 'revision' | 'compactRevision' | 'gaps'>;

/**
 * @throws DomainError, after which the transaction must be aborted
 */
export function* applyTxn(
  transaction: WriteTransaction,
  leases: Leases,
  before: StoreRevisions,
  operation: TxnOperation,
  answer: Answer,
  failpoint: Failpoint,
): Steps<TxnOutcome> {
  const path = yield* choosePath(transaction, operation);
  check(transaction, leases, before, path);
  const responses = yield* run(transaction, path, answer, failpoint);
  const revision = currentRevision(transaction);
  return { kind: 'txn', revision, succeeded: path.succeeded, responses };
}

function* choosePath(transaction: WriteTransaction, txn: TxnOperation): Steps<TxnPath> {
  let succeeded = true;
  for (let at = 0; succeeded && at < txn.compare.length; at++) {
    if (at > 0) yield;
    const compare = txn.compare[at]!;
    succeeded =
      compare.rangeEnd.length === 0
        ? compareRecord(compare, transaction.get(compare.key))
        : compareRange(compare, yield* transaction.rangeInSteps(counterexampleOptions(compare, 0)));
  }
  const steps = succeeded ? txn.success : txn.failure;
  const nested: TxnPath[] = [];
  for (let at = 0; at < steps.length; at++) {
    const step = steps[at]!;
    if (step.kind !== 'txn') continue;
    yield;
    nested.push(yield* choosePath(transaction, step));
  }
  return { succeeded, steps, nested };
}

function check(transaction: WriteTransaction, leases: Leases, before: StoreRevisions, path: TxnPath): void {
  let nestedSeen = 0;
  for (const step of path.steps) {
    switch (step.kind) {
      case 'range':
        checkRevision(before, step.revision);
        break;
      case 'put':
        if (step.lease !== 0n && !leases.exists(step.lease)) throw new DomainError('LEASE_NOT_FOUND');
        if ((step.ignoreValue || step.ignoreLease) && transaction.get(step.key) === null) {
          throw new DomainError('KEY_NOT_FOUND');
        }
        break;
      case 'txn':
        check(transaction, leases, before, path.nested[nestedSeen++]!);
        break;
      case 'delete-range':
      case 'none':
        break;
    }
  }
}

/** Only 0 means "current" here: the KV service rewrites negative revisions first (sem-061). */
export function checkRevision(before: StoreRevisions, revision: number): void {
  if (revision === 0) return;
  if (revision > before.revision) throw new DomainError('FUTURE_REVISION');
  if (revision < before.compactRevision || before.gaps.has(revision)) throw new DomainError('COMPACTED');
}

function* run(
  transaction: WriteTransaction,
  path: TxnPath,
  answer: Answer,
  failpoint: Failpoint,
): Steps<KvOutcome[]> {
  const responses: KvOutcome[] = [];
  let nestedSeen = 0;
  for (let at = 0; at < path.steps.length; at++) {
    const step = path.steps[at]!;
    if (at > 0 && (step.kind !== 'put' || step.prevKv || step.ignoreValue || at % PUTS_PER_YIELD === 0))
      yield;
    failpoint('beforeApplyStep');
    switch (step.kind) {
      case 'range': {
        if (answer.limit !== null) yield* answer.limit.addRange(transaction, step);
        if (!answer.isAwaited) break;
        const result = yield* transaction.rangeInSteps(rangeOptions(step));
        // The record of a single key loads lazily.
        void result.records[0]?.encoded;
        responses.push(yield* shapeRangeInSteps(step, result));
        break;
      }
      case 'put': {
        const outcome = applyPut(transaction, step);
        if (outcome.previous !== null) addPrevious(answer, outcome.previous);
        responses.push(outcome);
        break;
      }
      case 'delete-range':
        responses.push(yield* applyDeleteRange(transaction, step, answer));
        break;
      case 'txn': {
        const nested = path.nested[nestedSeen++]!;
        responses.push({
          kind: 'txn',
          revision: 0,
          succeeded: nested.succeeded,
          responses: yield* run(transaction, nested, answer, failpoint),
        });
        break;
      }
      case 'none':
        break;
    }
  }
  return responses;
}
