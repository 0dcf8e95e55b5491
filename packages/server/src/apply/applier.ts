/**
 * Applies log entries to the state machine. Changes and refusals depend only on the state and the entry,
 * never on a clock, randomness or anything local, so all members reach the same state.
 *
 * Each entry is one store transaction, even if it changes nothing, so the applied index moves atomically with
 * the data. A `DomainError` is a normal outcome that leaves the state untouched. Any other error stops the
 * member, which is why in-memory state (leases, alarms, members) needs no rollback. Work that yields
 * may be given up and repeated, so it changes no such state before its last yield.
 *
 * Read next: `txn.ts` and `kv.ts`. The caller is `apply-loop.ts`.
 */

import {
  CompactedError,
  type EventBatch,
  FutureRevisionError,
  type Steps,
  type Store,
  TransactionSuspendedError,
  type WriteTransaction,
} from '@quorate/mvcc';
import { AlarmRequest_AlarmAction as AlarmAction } from '@quorate/proto';
import type { ConfState } from '@quorate/raft';
import type { Access, Caller } from '../auth/access.ts';
import type { AuthStore } from '../auth/auth-store.ts';
import { authorize } from '../auth/authorize.ts';
import { applyAuthChange } from '../auth/changes.ts';
import { DomainError } from '../errors.ts';
import type { Failpoint } from '../failures/failpoints.ts';
import type { LeaseState } from '../lease/lessor.ts';
import { Quotas } from '../limits/quotas.ts';
import { UserLimits } from '../limits/user-limits.ts';
import type { DecodedChange } from '../membership/change.ts';
import type { Members } from '../membership/members.ts';
import { accessOfOperation } from './access.ts';
import type { Alarms } from './alarms.ts';
import { AnswerLimit } from './answer-limit.ts';
import { type Answer, applyDeleteRange, applyPut } from './kv.ts';
import { Move } from './move.ts';
import type { DeleteRangeOperation, Operation, TxnOperation } from './operations.ts';
import { applyProcedure } from './procedure.ts';
import { costBytes } from './quota.ts';
import type { Outcome } from './results.ts';
import { applyRevisionJump } from './revision-jump.ts';
import { NO_STAMP } from './stamp.ts';
import type { StateHash } from './state-hash.ts';
import { applyTxn } from './txn.ts';
import { applyV2Expire, applyV2Write } from './v2/apply.ts';
import type { V2WriteOperation } from './v2/operations.ts';

/** The result of one entry. Exactly one of `outcome` and `refusal` is set. */
export interface Applied {
  readonly outcome: Outcome | null;
  readonly refusal: DomainError | null;
  /** The changed keys, for watches; null when there are none. */
  readonly events: EventBatch | null;
}

export interface ReplicatedState {
  readonly store: Store;
  readonly leases: LeaseState;
  readonly auth: AuthStore;
  readonly alarms: Alarms;
  readonly members: Members;
  /** Running hash of every entry's effects. Absent if nothing compares it. */
  readonly stateHash?: StateHash;
}

const DONE: Outcome = { kind: 'done' };

export class Applier {
  readonly quotas: Quotas;
  readonly userLimits: UserLimits;
  readonly move: Move;
  readonly #state: ReplicatedState;
  readonly #failpoint: Failpoint;
  /** The work of a suspended transaction. */
  #unfinished: Steps<Outcome> | null = null;

  constructor(state: ReplicatedState, failpoint: Failpoint) {
    this.#state = state;
    this.#failpoint = failpoint;
    this.quotas = new Quotas(state.store);
    this.userLimits = new UserLimits(state.store, state.auth);
    this.move = new Move(state.store, state.leases, state.auth);
  }

  /**
   * @param isAwaited whether a request waits for the outcome; if not, it lacks ranges and deleted records
   * @throws StoreBusyError, TransactionSuspendedError: nothing is visible yet, so call it again in a later
   *   turn. Anything else is fatal.
   */
  apply(
    index: number,
    term: number,
    operation: Operation,
    caller: Caller | null = null,
    isAwaited = false,
    stamp: Uint8Array = NO_STAMP,
  ): Applied {
    const { store, auth } = this.#state;
    this.#failpoint('beforeApplyEntry');
    let transaction = store.begin(index, term);
    transaction.annotation = stamp;
    let outcome: Outcome | null = null;
    let refusal: DomainError | null = null;
    let work: Outcome | Steps<Outcome> | null = transaction.isResumed ? this.#unfinished : null;
    this.#unfinished = null;
    if (work === null) this.quotas.meter(transaction);
    try {
      work ??= this.#start(transaction, operation, caller, index, term, isAwaited);
      const result = 'kind' in work ? work : transaction.run(work);
      if (this.quotas.isTouched) this.quotas.settle(transaction, costBytes(operation) > 0);
      outcome = result;
    } catch (error) {
      if (error instanceof TransactionSuspendedError) {
        this.#unfinished = work as Steps<Outcome>;
        throw error;
      }
      transaction.abort();
      refusal = asRefusal(error);
      transaction = store.begin(index, term);
    }
    this.#failpoint('beforeStoreCommit');
    const events = transaction.commit((batch) =>
      this.#state.stateHash?.fold(index, term, refusal?.code ?? null, batch),
    );
    this.#failpoint('afterStoreCommit');
    if (refusal === null && operation.kind === 'move') this.move.reload();
    if (refusal === null && operation.kind === 'auth') auth.announceChange(false);
    if (refusal === null && operation.kind === 'login')
      auth.announceLogin(index, caller!, operation.secretDigest);
    return { outcome, refusal, events };
  }

  /** See `Store.takePauseMs`. */
  takePauseMs(): number {
    return this.#state.store.takePauseMs();
  }

  /** Tells the store which keys these operations will look up first. It changes nothing. */
  prefetch(entries: readonly { readonly operation: Operation }[]): void {
    const keys: Uint8Array[] = [];
    for (const { operation } of entries) {
      if (operation.kind === 'put' || operation.kind === 'delete-range') keys.push(operation.key);
      else if (operation.kind === 'txn' && operation.compare.length > 0) keys.push(operation.compare[0]!.key);
    }
    this.#state.store.prefetch(keys);
  }

  /** An entry without an operation: a new leader's no-op. */
  applyEmpty(index: number, term: number): void {
    const { store, stateHash } = this.#state;
    store.begin(index, term).commit(() => stateHash?.fold(index, term, null, null));
  }

  /**
   * Applies a membership change.
   * @param applyToRaft called if the member list allows the change; returns null if raft refuses it
   */
  applyConfChange(
    entry: { readonly index: number; readonly term: number },
    { change }: DecodedChange,
    applyToRaft: () => ConfState | null,
  ): Applied {
    const { store, members } = this.#state;
    const transaction = store.begin(entry.index, entry.term);
    let refusal: DomainError | null = null;
    try {
      if (change !== null) members.check(change);
    } catch (error) {
      refusal = asRefusal(error);
    }
    if (refusal === null) {
      const conf = applyToRaft();
      // Raft refuses if no voter would remain or another change is in progress.
      if (conf === null) refusal = new DomainError('MEMBER_NOT_ENOUGH_STARTED');
      else {
        members.applyConf(transaction, conf);
        if (change !== null) members.apply(transaction, change);
      }
    }
    const code = refusal?.code ?? null;
    transaction.commit(() => this.#state.stateHash?.fold(entry.index, entry.term, code, null));
    return { outcome: refusal === null ? DONE : null, refusal, events: null };
  }

  /** Returns the outcome, or the steps to it if the operation can take long. */
  #start(
    transaction: WriteTransaction,
    operation: Operation,
    caller: Caller | null,
    index: number,
    term: number,
    isAwaited: boolean,
  ): Outcome | Steps<Outcome> {
    const { store, leases, auth, alarms, members } = this.#state;
    if (auth.isEnabled) this.#authorize(accessOfOperation(operation), caller);
    this.#checkAlarms(operation);
    if (this.move.isFollowing) this.move.admit(operation);
    switch (operation.kind) {
      case 'put':
        if (operation.lease !== 0n && !leases.exists(operation.lease))
          throw new DomainError('LEASE_NOT_FOUND');
        return applyPut(transaction, operation);
      case 'delete-range':
        return applyDeleteRange(transaction, operation, answerOf(operation, isAwaited));
      case 'txn':
        return applyTxn(
          transaction,
          leases,
          store,
          operation,
          answerOf(operation, isAwaited),
          this.#failpoint,
        );
      case 'procedure':
        return applyProcedure(transaction, leases, operation.request);
      case 'move':
        return thenDone(this.move.apply(transaction, operation.step, index));
      case 'compact':
        if (operation.revision <= store.compactRevision || store.gaps.has(operation.revision))
          throw new DomainError('COMPACTED');
        if (operation.revision > store.revision) throw new DomainError('FUTURE_REVISION');
        transaction.compact(operation.revision);
        return { kind: 'compact', revision: store.revision };
      case 'revision-jump':
        applyRevisionJump(store, transaction, operation);
        return DONE;
      case 'lease-grant': {
        const owner = this.userLimits.admitLease(caller);
        leases.applyGrant(transaction, operation.id, operation.ttlSec, index);
        if (owner !== null) this.userLimits.addLease(transaction, operation.id, owner);
        return { kind: 'lease-grant', id: operation.id, ttlSec: operation.ttlSec };
      }
      case 'lease-revoke':
        return this.#endLease(transaction, operation.id, leases.applyRevoke(transaction, operation.id));
      case 'lease-expire':
        return this.#endLease(transaction, operation.id, leases.applyExpire(transaction, operation, term));
      case 'lease-checkpoint':
        leases.applyCheckpoint(transaction, operation, term);
        return DONE;
      case 'alarm': {
        const change =
          operation.action === AlarmAction.ACTIVATE
            ? alarms.applyActivate(transaction, operation.memberId, operation.alarm)
            : operation.action === AlarmAction.DEACTIVATE
              ? alarms.applyDeactivate(transaction, operation.memberId, operation.alarm)
              : [];
        return { kind: 'alarm', alarms: change };
      }
      case 'member-attributes':
        members.applyAttributes(transaction, operation.memberId, operation.name, operation.clientUrls);
        return DONE;
      case 'member-update':
        members.applyPeerUrls(transaction, operation.memberId, operation.peerUrls);
        return DONE;
      case 'member-key':
        members.applyKey(transaction, operation.memberId, operation);
        return DONE;
      case 'cluster-version':
        members.applyVersion(transaction, operation.version);
        return DONE;
      case 'downgrade':
        members.applyDowngrade(transaction, operation.target);
        return DONE;
      case 'v2-write':
        return this.#writeV2(transaction, operation, caller);
      case 'v2-expire':
        return thenDone(applyV2Expire(store, transaction, operation));
      case 'auth':
        applyAuthChange(auth, transaction, operation);
        if (operation.method === 'UserDelete')
          this.userLimits.applyRemove(transaction, operation.request.name);
        return DONE;
      case 'quota-set':
        return thenDone(this.quotas.applySet(transaction, operation));
      case 'quota-count':
        return thenDone(this.quotas.applyCount(transaction));
      case 'quota-delete':
        this.quotas.applyDelete(transaction, operation.prefix);
        return DONE;
      case 'user-limits':
        this.userLimits.applySet(transaction, operation);
        return DONE;
      case 'login':
        if (!auth.isEnabled) throw new DomainError('AUTH_NOT_ENABLED');
        return { kind: 'login', index };
    }
  }

  *#endLease(transaction: WriteTransaction, id: bigint, deletion: Steps<void>): Steps<Outcome> {
    yield* deletion;
    this.userLimits.removeLease(transaction, id);
    return DONE;
  }

  /** A method of its own, so that `#start` needs no closure. */
  #writeV2(
    transaction: WriteTransaction,
    operation: V2WriteOperation,
    caller: Caller | null,
  ): Steps<Outcome> {
    return applyV2Write(this.#state.store, transaction, operation, (access) =>
      this.#authorize(access, caller),
    );
  }

  /**
   * Permissions may have changed since the request arrived. Those at its place in the log count (case-63).
   */
  #authorize(access: Access | null, caller: Caller | null): void {
    const denial = access === null ? null : authorize(this.#state, caller, access);
    if (denial !== null) throw new DomainError(denial);
  }

  /** Alarms are replicated, so that every member refuses the same entries (sem-178, sem-180). */
  #checkAlarms(operation: Operation): void {
    const { alarms } = this.#state;
    if (alarms.corrupt && FORBIDDEN_WHEN_CORRUPT.has(operation.kind))
      throw new DomainError('CORRUPT_CLUSTER');
    if (alarms.noSpace && costBytes(operation) > 0) throw new DomainError('NO_SPACE');
  }
}

const FORBIDDEN_WHEN_CORRUPT: ReadonlySet<Operation['kind']> = new Set<Operation['kind']>([
  'put',
  'delete-range',
  'txn',
  'procedure',
  'compact',
  'lease-grant',
  'lease-revoke',
  'lease-expire',
  'v2-write',
  'v2-expire',
]);

function answerOf({ maxAnswerBytes }: DeleteRangeOperation | TxnOperation, isAwaited: boolean): Answer {
  return { isAwaited, limit: maxAnswerBytes === undefined ? null : new AnswerLimit(maxAnswerBytes) };
}

function* thenDone(steps: Steps<void>): Steps<Outcome> {
  yield* steps;
  return DONE;
}

/** Converts an expected error into a refusal and rethrows any other. */
function asRefusal(error: unknown): DomainError {
  if (error instanceof DomainError) return error;
  // The store itself detects an unavailable revision in a txn's range.
  if (error instanceof CompactedError) return new DomainError('COMPACTED');
  if (error instanceof FutureRevisionError) return new DomainError('FUTURE_REVISION');
  throw error;
}
