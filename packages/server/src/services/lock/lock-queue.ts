/**
 * The queue behind locks and elections. The oldest key `name/LEASE` is the holder, and every other waiter
 * waits for the key created just before its own, so a release wakes only one waiter.
 *
 *     revision   12            15            19
 *     key        name/a1  <──  name/b7  <──  name/c3       a1 holds; b7 waits for a1; c3 waits for b7
 *
 * The layout is that of etcd's client library, so its users and ours share a queue. A position is identified
 * by key and create revision. A waiter is told that it holds the lock only after a linearizable read shows
 * its key still attached to its lease (case-57). The lease can still expire afterwards, so holders should
 * guard their writes with the create revision.
 *
 * While a call that has given up cleans up, other calls with its key neither join nor are given the lock.
 */

import type { CallContext } from '@quorate/grpc-server';
import { ReadTooLargeError } from '@quorate/mvcc';
import type { ErrorCode } from '@quorate/proto';
import type { Reservation } from '@quorate/runtime';
import type { Operation, TxnOperation } from '../../apply/operations.ts';
import type { Outcome, TxnOutcome } from '../../apply/results.ts';
import type { ProposalDone } from '../../consensus/proposals.ts';
import { type Cancellable, DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import type { Caller } from '../../operation/access.ts';
import { ownerOf } from '../auth/authorized-call.ts';
import { rangeOfKey } from '../kv/requests.ts';
import { createdAt, deleteStep, isInQueue, putStep, queueKeyOf, queuePrefix, txnIf } from './operations.ts';
import { type QueueIndex, QueueIndexes } from './queue-index.ts';
import { RetryGate } from './retry-gate.ts';
import { type SharedKey, SharedKeys } from './shared-keys.ts';

/** TTL of the lease granted to a caller that brings none. It is never renewed (sem-200). */
const OWN_LEASE_TTL_SEC = 60;
/** Delay before retrying after a transient error. For a deletion it grows with each retry. */
const RETRY_MS = 100;
const MAX_DELETE_RETRIES = 10;
/** A name is also part of a prefix and a key, and each of those is kept as text too. */
const COPIES_OF_NAME = 6;
/** How long a member that stops waits for the deletions. Its cluster may be stopping too. */
const CLOSE_TIMEOUT_MS = 1_000;

/** Shared, because a connection that closes cancels all its calls in one turn. */
const CANCELED = new DomainError('REQUEST_CANCELED');

const TRANSIENT: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'NO_LEADER',
  'LEADER_CHANGED',
  'REQUEST_TIMED_OUT',
  'TIMEOUT_DUE_TO_LEADER_FAIL',
  'TIMEOUT_DUE_TO_CONNECTION_LOST',
  'TOO_MANY_REQUESTS',
]);

function isTransient(error: Error): boolean {
  return error instanceof DomainError ? TRANSIENT.has(error.code) : !(error instanceof ReadTooLargeError);
}

export interface AcquireRequest {
  readonly name: Uint8Array;
  /** 0n to have a lease granted. */
  readonly lease: bigint;
  readonly value: Uint8Array;
  /** Whether to overwrite the value if this lease already has a key in the queue. */
  readonly replacesValue: boolean;
  /** The error to report if the key is deleted while waiting. */
  readonly lostCode: ErrorCode;
  readonly encodedBytes: number;
  readonly caller: Caller | null;
  readonly peer: string;
}

/** A position in a queue. The create revision tells it apart from a later key of the same name. */
export interface QueueKey {
  readonly key: Uint8Array;
  readonly createRevision: number;
  readonly lease: bigint;
}

export interface Acquired extends QueueKey {
  readonly enqueuedRevision: number;
  /** The revision at which the key was seen at the head. */
  readonly revision: number;
}

type Done = (error: Error | null, head: Acquired | null) => void;

export class LockQueue {
  readonly member: ServedMember;
  readonly indexes: QueueIndexes;
  readonly retries: RetryGate;
  readonly keys = new SharedKeys();
  /** When a cleanup times out, on the monotonic clock. */
  cleanupDeadlineMs = Number.POSITIVE_INFINITY;
  readonly #open = new Set<Waiter>();
  #closed = false;

  constructor(member: ServedMember) {
    this.member = member;
    this.indexes = new QueueIndexes(member);
    this.retries = new RetryGate(member.env);
  }

  /** Counts a call that waits. Returns null if there is no room for it. */
  reserve(call: Pick<CallContext, 'peer'>, nameBytes: number, valueBytes: number): Reservation | null {
    return this.member.memory.lock_calls.tryReserve(ownerOf(call), COPIES_OF_NAME * nameBytes + valueBytes);
  }

  /** Joins a queue and waits to reach its head. Calls `done` once, even after a cancellation. */
  acquire(
    request: AcquireRequest,
    call: Pick<CallContext, 'cancelled' | 'onCancel' | 'peer'>,
    done: Done,
  ): void {
    if (this.#closed || call.cancelled) {
      done(new DomainError(this.#closed ? 'SERVER_STOPPED' : 'REQUEST_CANCELED'), null);
      return;
    }
    const held = this.reserve(call, request.name.length, request.value.length);
    if (held === null) {
      done(new DomainError('TOO_MANY_REQUESTS'), null);
      return;
    }
    const waiter = new Waiter(this, request, (error, head) => {
      held.release();
      this.#open.delete(waiter);
      done(error, head);
    });
    this.#open.add(waiter);
    call.onCancel(() => waiter.leave(CANCELED));
    waiter.begin();
  }

  /**
   * Fails all waiters with SERVER_STOPPED, once their keys are deleted: one that stayed would get the lock
   * without its caller knowing. Without a quorum, or on a very slow disk, keys stay as after a crash.
   */
  close(): void {
    this.#closed = true;
    const stopped = new DomainError('SERVER_STOPPED');
    const { env, ended, leader, halted } = this.member;
    const endAll = (): void => {
      for (const waiter of [...this.#open]) waiter.end(stopped);
    };
    if (ended || leader === 0n) endAll();
    else {
      this.cleanupDeadlineMs = env.monotonicMs() + CLOSE_TIMEOUT_MS;
      for (const waiter of [...this.#open]) waiter.leave(stopped);
      const timer = env.setTimer(CLOSE_TIMEOUT_MS, endAll);
      void halted.then(() => {
        timer.cancel();
        endAll();
      });
    }
  }
}

/** The state of one Lock or Campaign call. */
class Waiter implements Cancellable {
  readonly #queue: LockQueue;
  readonly #request: AcquireRequest;
  readonly #prefix: Uint8Array;
  readonly #index: QueueIndex;
  /** The caller's lease, or the id of the one to be granted. */
  readonly #lease: bigint;
  readonly #key: Uint8Array;
  readonly #shared: SharedKey;
  readonly #done: Done;
  #ended = false;
  /** Why the call gave up, if it has. */
  #gaveUp: Error | null = null;
  /** A proposal is in flight, so cleanup must wait for its result. */
  #proposing = false;
  #ownsLease = false;
  #queueKey: QueueKey | null = null;
  /** The key already existed and has no known predecessor, so an earlier call may hold the lock. */
  #mayBeHeld = false;
  /** The key's actual lease, which differs from the caller's if someone else created the key. */
  #attachedTo = 0n;
  #enqueuedRevision = 0;
  #stopWaiting: (() => void) | null = null;

  constructor(queue: LockQueue, request: AcquireRequest, done: Done) {
    this.#queue = queue;
    this.#request = request;
    this.#prefix = queuePrefix(request.name);
    this.#index = queue.indexes.use(this.#prefix);
    this.#lease = request.lease !== 0n ? request.lease : queue.member.lessor.nextId();
    this.#key = queueKeyOf(this.#prefix, this.#lease);
    this.#shared = queue.keys.use(this.#key);
    this.#done = done;
  }

  begin(): void {
    if (this.#request.lease !== 0n) {
      this.#join();
      return;
    }
    const ttlSec = Math.max(OWN_LEASE_TTL_SEC, this.#queue.member.limits.minLeaseTtlSec);
    this.#propose({ kind: 'lease-grant', id: this.#lease, ttlSec }, () => {
      this.#ownsLease = true;
      return () => this.#join();
    });
  }

  /** Removes the key of a caller that gives up, which would otherwise block the queue, then fails. */
  leave(reason: Error): void {
    if (!this.#active) return;
    this.#gaveUp = reason;
    this.#shared.beginCleanup();
    this.#stopWaiting?.();
    this.#stopWaiting = null;
    if (!this.#proposing) this.#cleanUp();
  }

  end(error: Error | null, head: Acquired | null = null): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#stopWaiting?.();
    if (this.#gaveUp !== null) this.#shared.endCleanup();
    this.#queue.keys.release(this.#key, this.#shared);
    this.#queue.indexes.release(this.#prefix, this.#index);
    this.#done(error, head);
  }

  get cancelled(): boolean {
    return !this.#active;
  }

  get #active(): boolean {
    return !this.#ended && this.#gaveUp === null;
  }

  /** Deferred, because the cleanup may have ended for a shutdown that ends this call too. */
  #afterCleanup(resume: () => void): void {
    this.#shared.afterCleanup(() => this.#queue.member.env.afterPoll(resume));
  }

  /** Creates the key, or reuses the one that this lease already has (sem-201). */
  #join(): void {
    if (!this.#active) return;
    if (this.#shared.inCleanup) {
      this.#afterCleanup(() => this.#join());
      return;
    }
    const key = this.#key;
    const lease = this.#lease;
    const step = putStep(key, this.#request.value, lease);
    const txn = txnIf(createdAt(key, 0n), step, [rangeOfKey(key)]);
    this.#propose(txn, (outcome) => {
      const { succeeded, revision, responses } = outcome as TxnOutcome;
      this.#enqueuedRevision = revision;
      if (succeeded) {
        this.#queueKey = { key, createRevision: revision, lease };
        this.#attachedTo = lease;
        return () => this.#advance(true);
      }
      const [found] = responses;
      if (found?.kind !== 'range') throw new Error('a key that exists was not found');
      const record = found.records[0]!;
      // Other waiters would pass over a key that is not attached to the lease in its name.
      if (!isInQueue(this.#prefix, record)) return () => this.end(new DomainError(this.#request.lostCode));
      this.#queueKey = { key, createRevision: record.createRevision, lease };
      this.#attachedTo = record.lease;
      this.#mayBeHeld = true;
      const same = Buffer.compare(record.value, this.#request.value) === 0;
      if (!this.#request.replacesValue || same) return () => this.#advance(true);
      return () => this.#replaceValue();
    });
  }

  #replaceValue(): void {
    const { key, createRevision, lease } = this.#queueKey!;
    const step = putStep(key, this.#request.value, lease);
    this.#propose(txnIf(createdAt(key, BigInt(createRevision)), step), (outcome) => {
      this.#attachedTo = lease;
      if ((outcome as TxnOutcome).succeeded) return () => this.#advance(true);
      return () => this.end(new DomainError(this.#request.lostCode));
    });
  }

  /** @param fresh our own entry was applied in this turn, so a local read is already linearizable */
  #advance(fresh: boolean): void {
    if (!this.#active) return;
    let sameTurn = fresh;
    this.#index.whenReady((error) => {
      if (!this.#active) return;
      if (error !== null) {
        this.#retry(error);
        return;
      }
      const { key, createRevision } = this.#queueKey!;
      const ahead = this.#index.ahead(key, createRevision);
      if (ahead !== null) this.#waitFor(ahead.key);
      else if (sameTurn) this.#answer();
      else this.#confirm();
    });
    sameTurn = false;
  }

  /** Looks again once the predecessor's key or its own has been deleted. */
  #waitFor(predecessor: Uint8Array): void {
    this.#mayBeHeld = false;
    this.#stopWaiting = this.#index.onDeletion([predecessor, this.#key], () => {
      // Deferred, because the same batch may delete further predecessors.
      this.#queue.member.env.afterPoll(() => this.#advance(false));
    });
  }

  #confirm(): void {
    this.#queue.member.confirmRead(Number.POSITIVE_INFINITY, (error) => {
      if (!this.#active) return;
      if (error !== null) this.#retry(error);
      else this.#answer();
    });
  }

  /** Retries transient errors, so that a raft election does not cost the caller its position. */
  #retry(error: Error): void {
    if (!isTransient(error) || this.#queue.member.ended) {
      this.leave(error);
      return;
    }
    const timer = this.#queue.member.env.setTimer(RETRY_MS, () => this.#advance(false));
    this.#stopWaiting = () => timer.cancel();
  }

  /** Reports success if the key is still the one that was enqueued. */
  #answer(): void {
    if (this.#shared.inCleanup) {
      this.#afterCleanup(() => this.#advance(false));
      return;
    }
    const queueKey = this.#queueKey!;
    const { store } = this.#queue.member;
    const record = store.get(queueKey.key);
    if (record?.createRevision !== queueKey.createRevision || record.lease !== this.#attachedTo) {
      this.end(new DomainError(this.#request.lostCode));
      return;
    }
    this.#shared.heldRevision = queueKey.createRevision;
    this.end(null, { ...queueKey, enqueuedRevision: this.#enqueuedRevision, revision: store.revision });
  }

  /** Deletes the key, unless another call holds the lock with it, then ends the call. */
  #cleanUp(): void {
    const queueKey = this.#queueKey;
    const finish = (): void => this.end(this.#gaveUp);
    if (this.#ownsLease) this.#submitCleanup({ kind: 'lease-revoke', id: this.#lease }, finish);
    else if (queueKey === null || queueKey.createRevision === this.#shared.heldRevision) finish();
    else if (!this.#mayBeHeld) this.#deleteKey(queueKey, finish);
    else {
      this.#queue.indexes.head(this.#prefix, (error, head) => {
        const isHeld = error !== null || head?.createRevision === queueKey.createRevision;
        if (isHeld) finish();
        else this.#deleteKey(queueKey, finish);
      });
    }
  }

  #deleteKey(queueKey: QueueKey, done: () => void): void {
    this.#submitDeletion(deletionOf(queueKey), (error) => {
      if (error !== null && isTransient(error)) this.#retryDelete(queueKey, 1, done);
      else done();
    });
  }

  #retryDelete(queueKey: QueueKey, retry: number, done: () => void): void {
    if (this.#ended || retry > MAX_DELETE_RETRIES) {
      done();
      return;
    }
    const attempt = (): void => {
      if (this.#ended) return;
      this.#deleteIfWaiting(queueKey, retry, (isSettled) => {
        if (isSettled) done();
        else this.#retryDelete(queueKey, retry + 1, done);
      });
    };
    const { member, retries } = this.#queue;
    const timer = member.env.setTimer(retry * RETRY_MS, () => retries.whenOpen(attempt));
    this.#stopWaiting = () => timer.cancel();
  }

  /**
   * Deletes the key only if an older one still exists. By the time of a retry the caller may have called
   * another member, so a key at the head may be held.
   */
  #deleteIfWaiting(queueKey: QueueKey, retry: number, done: (isSettled: boolean) => void): void {
    this.#index.whenReady(() => {
      const ahead = this.#index.ahead(queueKey.key, queueKey.createRevision);
      if (ahead === null) {
        done(true);
        return;
      }
      // The predecessor may be leaving too, and the head of a busy lock changes often. So they alternate.
      const older = retry % 2 === 1 ? (this.#index.head() ?? ahead) : ahead;
      const txn = deletionOf(queueKey);
      const compare = [...txn.compare, createdAt(older.key, BigInt(older.createRevision))];
      this.#submitDeletion({ ...txn, compare }, (error, outcome) =>
        done(error === null ? (outcome as TxnOutcome).succeeded : !isTransient(error)),
      );
    });
  }

  /**
   * Proposes without the caller's deadline: an entry that committed after it would never be cleaned up.
   * If the leader loses it, it goes to the next one, still ahead of this member's later proposals.
   * @param applied records the outcome and returns the next step, which runs unless the call was cancelled
   */
  #propose(operation: Operation, applied: (outcome: Outcome) => () => void): void {
    this.#proposing = true;
    const done: ProposalDone = (error, outcome) => {
      this.#proposing = false;
      if (this.#ended) return;
      if (error !== null && !this.#ownsLease) {
        this.end(error);
        return;
      }
      const next = error === null ? applied(outcome!) : () => this.leave(error);
      if (this.#gaveUp !== null) this.#cleanUp();
      else next();
    };
    const { encodedBytes, caller, peer } = this.#request;
    this.#queue.member.propose(operation, encodedBytes, Number.POSITIVE_INFINITY, done, caller, this, peer);
  }

  #submitDeletion(txn: TxnOperation, done: ProposalDone): void {
    this.#queue.retries.beginDeletion();
    this.#submitCleanup(txn, (error, outcome) => {
      this.#queue.retries.endDeletion();
      done(error, outcome);
    });
  }

  /** Does not go to the next leader: by then the caller may hold the lock through another member. */
  #submitCleanup(operation: Operation, done: ProposalDone): void {
    const { member, cleanupDeadlineMs } = this.#queue;
    member.propose(operation, 0, cleanupDeadlineMs, done, this.#request.caller, null, this.#request.peer);
  }
}

function deletionOf({ key, createRevision }: QueueKey): TxnOperation {
  return txnIf(createdAt(key, BigInt(createRevision)), deleteStep(key));
}
