/**
 * Applies log entries to the state machine. Changes and refusals depend only on the state and the entry,
 * never on a clock, randomness or anything local, so all members reach the same state.
 *
 * Each entry is one store transaction, even if it changes nothing, so the applied index moves atomically with
 * the data. A `DomainError` is a normal outcome that leaves the state untouched. Any other error stops the
 * member, which is why in-memory state (leases, alarms, members) needs no rollback. Work that yields
 * may be given up and repeated, so it changes no such state before its last yield.
 *
 * Read next: `operations.ts`, which lists what each kind of entry does. The caller is `apply-loop.ts`.
 */

import {
  CompactedError,
  type EventBatch,
  FutureRevisionError,
  TransactionSuspendedError,
  type WriteTransaction,
} from '@quorate/mvcc';
import type { ConfState } from '@quorate/raft';
import { authorize } from '../auth/authorize.ts';
import { CertificateRegister } from '../certificates/register.ts';
import { DomainError } from '../errors.ts';
import type { Failpoint } from '../failures/failpoints.ts';
import { type KeyLease, KeyLeases } from '../lease/key-leases.ts';
import { Quotas } from '../limits/quotas.ts';
import { UserLimits } from '../limits/user-limits.ts';
import type { DecodedChange } from '../membership/change.ts';
import type { Access, Caller } from '../operation/access.ts';
import type { Applying } from '../operation/definition.ts';
import { Move } from './move.ts';
import { type AnyDefinition, definitionOf, type Operation } from './operations.ts';
import type { Outcome } from './results.ts';
import { EntryTime, expiryStamp, NO_STAMP, timeOfStamp } from './stamp.ts';
import type { OperationState, ReplicatedState } from './state.ts';
import { StoredSettings } from './stored-settings.ts';

/** The result of one entry. Exactly one of `outcome` and `refusal` is set. */
export interface Applied {
  readonly outcome: Outcome | null;
  readonly refusal: DomainError | null;
  /** The changed keys, for watches; null when there are none. */
  readonly events: EventBatch | null;
  /** What the entry was charged for the space that it takes, or 0. */
  readonly costBytes: number;
}

const DONE: Outcome = { kind: 'done' };

type Work = ReturnType<AnyDefinition['apply']>;

class AppliedEntry implements Applying {
  readonly transaction: WriteTransaction;
  readonly index: number;
  readonly term: number;
  readonly caller: Caller | null;
  readonly isAwaited: boolean;
  costBytes = 0;
  /** What `apply` has returned, which a suspended transaction continues. */
  work: Work = undefined;
  keyLease: KeyLease | null = null;
  readonly #state: OperationState;

  constructor(
    state: OperationState,
    transaction: WriteTransaction,
    index: number,
    term: number,
    caller: Caller | null,
    isAwaited: boolean,
  ) {
    this.#state = state;
    this.transaction = transaction;
    this.index = index;
    this.term = term;
    this.caller = caller;
    this.isAwaited = isAwaited;
  }

  /**
   * Permissions may have changed since the request arrived. Those at its place in the log count (case-63).
   */
  demand(access: Access | null): void {
    const denial = access === null ? null : authorize(this.#state, this.caller, access);
    if (denial !== null) throw new DomainError(denial);
  }

  charge(bytes: number): void {
    if (this.#state.alarms.noSpace) throw new DomainError('NO_SPACE');
    this.costBytes += Math.max(1, bytes);
  }

  get timeMs(): number {
    return timeOfStamp(this.transaction.annotation);
  }

  grantForKeys(ttlSec: number, hasDeadline: boolean): bigint {
    const { keyLeases, members } = this.#state;
    const fromMs = hasDeadline && members.hasFeature('clock') ? this.timeMs : null;
    this.keyLease = keyLeases.prepare(ttlSec, this.index, this.caller, fromMs);
    return this.keyLease.id;
  }

  stampExpiry(lease: bigint): void {
    this.transaction.annotation = expiryStamp(lease, this.timeMs);
  }
}

export class Applier {
  readonly certificates: CertificateRegister;
  readonly quotas: Quotas;
  readonly userLimits: UserLimits;
  readonly settings: StoredSettings;
  readonly move: Move;
  readonly time: EntryTime;
  readonly #state: OperationState;
  /** The entry whose transaction is suspended. */
  #unfinished: AppliedEntry | null = null;

  constructor(state: ReplicatedState, failpoint: Failpoint) {
    this.certificates = new CertificateRegister(state.store);
    this.quotas = new Quotas(state.store);
    this.userLimits = new UserLimits(state.store, state.auth);
    this.settings = new StoredSettings(state.store);
    this.move = new Move(state.store, state.leases, state.auth);
    this.time = new EntryTime(state.store);
    const keyLeases = new KeyLeases(state.store, state.leases, this.userLimits);
    this.#state = {
      ...state,
      keyLeases,
      quotas: this.quotas,
      userLimits: this.userLimits,
      settings: this.settings,
      certificates: this.certificates,
      move: this.move,
      failpoint,
    };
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
    const state = this.#state;
    const { store, failpoint } = state;
    const definition = definitionOf(operation);
    // The entry that raises the level may come from a release without that clock.
    const hasClock = state.members.hasFeature('clock');
    failpoint('beforeApplyEntry');
    let transaction = store.begin(index, term);
    if (!transaction.isResumed) transaction.annotation = hasClock ? this.time.inOrder(stamp) : stamp;
    let outcome: Outcome | null = null;
    let refusal: DomainError | null = null;
    const resumed = transaction.isResumed ? this.#unfinished : null;
    const entry = resumed ?? new AppliedEntry(state, transaction, index, term, caller, isAwaited);
    this.#unfinished = null;
    try {
      if (resumed === null) {
        this.quotas.meter(transaction);
        this.#admit(definition, operation, entry);
        entry.work = definition.apply(operation, state, entry);
      }
      const work = entry.work ?? DONE;
      const result = 'kind' in work ? work : (transaction.run(work) ?? DONE);
      if (this.quotas.isTouched) this.quotas.settle(transaction, entry.costBytes > 0);
      state.keyLeases.settle(transaction, index, entry.keyLease);
      outcome = result;
    } catch (error) {
      if (error instanceof TransactionSuspendedError) {
        this.#unfinished = entry;
        throw error;
      }
      transaction.abort();
      refusal = asRefusal(error);
      transaction = store.begin(index, term);
    }
    if (hasClock) this.time.advance(transaction, stamp);
    failpoint('beforeStoreCommit');
    const events = transaction.commit((batch) =>
      state.stateHash?.fold(index, term, refusal?.code ?? null, batch),
    );
    failpoint('afterStoreCommit');
    if (refusal === null) definition.afterCommit?.(operation, state, entry);
    return { outcome, refusal, events, costBytes: entry.costBytes };
  }

  /** See `Store.takePauseMs`. */
  takePauseMs(): number {
    return this.#state.store.takePauseMs();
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
    return { outcome: refusal === null ? DONE : null, refusal, events: null, costBytes: 0 };
  }

  /** Alarms are replicated, so that every member refuses the same entries (sem-178, sem-180). */
  #admit(definition: AnyDefinition, operation: Operation, entry: AppliedEntry): void {
    const { auth, alarms, move } = this.#state;
    if (auth.isEnabled) entry.demand(definition.access(operation));
    if (alarms.corrupt && definition.whenCorrupt === 'refused') throw new DomainError('CORRUPT_CLUSTER');
    const cost = definition.cost(operation);
    if (typeof cost === 'number') entry.charge(cost);
    if (move.isFollowing && definition.whenFollowing === 'refused') throw new DomainError('MEMBER_JOINING');
  }
}

/** Converts an expected error into a refusal and rethrows any other. */
function asRefusal(error: unknown): DomainError {
  if (error instanceof DomainError) return error;
  // The store itself detects an unavailable revision in a txn's range.
  if (error instanceof CompactedError) return new DomainError('COMPACTED');
  if (error instanceof FutureRevisionError) return new DomainError('FUTURE_REVISION');
  throw error;
}
