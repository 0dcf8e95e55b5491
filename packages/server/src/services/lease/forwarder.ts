/**
 * Lease renewals and TTL queries. Only the leader tracks lease time, so followers forward them (sem-091).
 *
 * Requests from one turn are batched. While the leader is unknown or changing, requests are retried until the
 * request timeout. Read next: `leader-calls.ts`.
 */

import { DomainError } from '../../errors.ts';
import { type LeaseView, RETRY_LATER } from '../../lease/lessor.ts';
import type { ServedMember } from '../../member/views.ts';
import {
  bufferOf,
  type CalledMember,
  decodeView,
  ID_BYTES,
  MAX_IDS_PER_CALL,
  RENEW,
  serveLeaderCalls,
  TIMES_TO_LIVE,
  VIEW_BYTES,
  withTerm,
} from './leader-calls.ts';
import { awaitsRevocation, confirmPrimary, outlivesBacklog } from './primary.ts';

export type ForwarderMember = CalledMember &
  Pick<ServedMember, 'limits' | 'leader' | 'memberId' | 'ended' | 'term' | 'onLeaderChange'>;

const RETRY_MS = 50;

interface PendingRequest {
  readonly id: bigint;
  readonly expiresMs: number;
  readonly abandoned: () => boolean;
  /** Makes one attempt, which either completes the request or calls `#retry`. */
  readonly attempt: () => void;
  readonly fail: (error: Error) => void;
}

interface Renewal extends PendingRequest {
  readonly done: (error: Error | null, ttlSec: number) => void;
}

interface Query extends PendingRequest {
  readonly done: (error: Error | null, view: LeaseView | null) => void;
}

export class LeaseForwarder {
  readonly #member: ForwarderMember;
  /** The requests of this turn. */
  readonly #renewals: Renewal[] = [];
  readonly #queries: Query[] = [];
  #scheduled = false;
  /** Batches sent to the current leader. */
  readonly #inFlight = new Set<readonly PendingRequest[]>();
  #retrying: PendingRequest[] = [];
  #closed = false;

  constructor(member: ForwarderMember) {
    this.#member = member;
    serveLeaderCalls(member);
    member.onLeaderChange(() => this.#leaderChanged());
  }

  /** Unless abandoned, calls `done` once with the granted TTL, or 0 for an unknown or expired lease. */
  renew(id: bigint, abandoned: () => boolean, done: (error: Error | null, ttlSec: number) => void): void {
    const { env, limits } = this.#member;
    const renewal: Renewal = {
      id,
      expiresMs: env.monotonicMs() + limits.requestTimeoutMs,
      abandoned,
      attempt: () => {
        if (this.#member.lessor.primary) this.#renewLocally(renewal);
        else this.#enqueue(this.#renewals, renewal);
      },
      fail: (error) => done(error, 0),
      done,
    };
    this.#attempt(renewal);
  }

  /** Unless abandoned, calls `done` once with the lease's times, or null for an unknown lease. */
  view(
    id: bigint,
    deadlineMs: number,
    abandoned: () => boolean,
    done: (error: Error | null, view: LeaseView | null) => void,
  ): void {
    const { env, limits } = this.#member;
    let attempts = 0;
    const query: Query = {
      id,
      expiresMs: Math.min(deadlineMs, env.monotonicMs() + limits.requestTimeoutMs),
      abandoned,
      attempt: () => {
        const { lessor } = this.#member;
        if (lessor.primary) this.#asPrimary(query, null, () => done(null, lessor.view(id)));
        // A batch fails as a whole, perhaps only because of another lease.
        else if (attempts++ === 0) this.#enqueue(this.#queries, query);
        else this.#forwardQueries([query]);
      },
      fail: (error) => done(error, null),
      done,
    };
    this.#attempt(query);
  }

  /** Fails all pending requests with SERVER_STOPPED. */
  close(): void {
    this.#closed = true;
    const queued = [...this.#renewals.splice(0), ...this.#queries.splice(0)];
    const waiting = [...this.#retrying, ...queued, ...[...this.#inFlight].flat()];
    this.#retrying = [];
    this.#inFlight.clear();
    for (const pending of waiting) {
      if (!pending.abandoned()) pending.fail(new DomainError('SERVER_STOPPED'));
    }
  }

  #attempt(pending: PendingRequest): void {
    if (pending.abandoned()) return;
    const { ended, lessor, leader, memberId } = this.#member;
    if (ended || this.#closed) pending.fail(new DomainError('SERVER_STOPPED'));
    // A newly elected leader becomes the primary lessor only in the next turn.
    else if (!lessor.primary && (leader === 0n || leader === memberId)) this.#retry(pending);
    else pending.attempt();
  }

  #retry(pending: PendingRequest): void {
    if (pending.abandoned()) return;
    const { env, leader } = this.#member;
    if (env.monotonicMs() + RETRY_MS > pending.expiresMs) {
      pending.fail(new DomainError(leader === 0n ? 'NO_LEADER' : 'REQUEST_TIMED_OUT'));
      return;
    }
    this.#retrying.push(pending);
    if (this.#retrying.length > 1) return;
    env.setTimer(RETRY_MS, () => {
      const batch = this.#retrying;
      this.#retrying = [];
      for (const one of batch) this.#attempt(one);
    });
  }

  #leaderChanged(): void {
    const inFlight = [...this.#inFlight].flat();
    this.#inFlight.clear();
    for (const pending of inFlight) this.#retry(pending);
  }

  #renewLocally(renewal: Renewal): void {
    this.#asPrimary(renewal, renewal.id, () => {
      this.#member.lessor.renew(renewal.id, (refusal, ttlSec) => {
        // Clearing a checkpoint takes an entry. Failing for it would end the stream of all other leases too.
        const isOverloaded = refusal instanceof DomainError && refusal.code === 'TOO_MANY_REQUESTS';
        if (ttlSec === RETRY_LATER || isOverloaded || hasLostLeadership(refusal)) this.#retry(renewal);
        else renewal.done(refusal, ttlSec);
      });
    });
  }

  /**
   * Runs `then` once leadership is confirmed; retries with the next leader if it was lost.
   * @param renewedId null for a query
   */
  #asPrimary(pending: PendingRequest, renewedId: bigint | null, then: () => void): void {
    confirmPrimary(this.#member, renewedId === null ? null : [renewedId], (error, onlyLags) => {
      if (error === null || (onlyLags && outlivesBacklog(this.#member, renewedId!))) then();
      else if (hasLostLeadership(error) || (onlyLags && awaitsRevocation(this.#member, renewedId!)))
        this.#retry(pending);
      else pending.fail(error);
    });
  }

  #enqueue<Request>(queue: Request[], request: Request): void {
    queue.push(request);
    if (this.#scheduled) return;
    this.#scheduled = true;
    this.#member.env.afterPoll(() => {
      this.#scheduled = false;
      for (const batch of takeBatches(this.#renewals)) this.#forwardRenewals(batch);
      for (const batch of takeBatches(this.#queries)) this.#forwardQueries(batch);
    });
  }

  #forwardRenewals(renewals: readonly Renewal[]): void {
    const { lessor } = this.#member;
    const existed = renewals.map(({ id }) => lessor.exists(id));
    this.#callLeader(RENEW, renewals, (response) => {
      if (response.length !== renewals.length * ID_BYTES) return false;
      for (const [at, renewal] of renewals.entries()) {
        const ttlSec = Number(response.readBigInt64BE(at * ID_BYTES));
        // A success must not follow a revocation applied here (case-54). Nor is 0 sure to be right: the id
        // may have been granted again, which only the leader knows.
        const isOvertaken = ttlSec > 0 && existed[at] && !lessor.exists(renewal.id);
        if (ttlSec === RETRY_LATER || isOvertaken) this.#retry(renewal);
        else if (!renewal.abandoned()) renewal.done(null, ttlSec);
      }
      return true;
    });
  }

  #forwardQueries(queries: readonly Query[]): void {
    this.#callLeader(TIMES_TO_LIVE, queries, (response) => {
      if (response.length !== queries.length * VIEW_BYTES) return false;
      for (const [at, query] of queries.entries())
        if (!query.abandoned()) query.done(null, decodeView(response, at, query.id));
      return true;
    });
  }

  /** @param onResponse returns false for a malformed response, which causes a retry */
  #callLeader(
    method: string,
    batch: readonly PendingRequest[],
    onResponse: (response: Buffer) => boolean,
  ): void {
    const { network, leader, env, term } = this.#member;
    const request = Buffer.allocUnsafe(batch.length * ID_BYTES);
    for (const [at, { id }] of batch.entries()) request.writeBigInt64BE(id, at * ID_BYTES);
    this.#inFlight.add(batch);
    const expiresMs = Math.max(...batch.map((pending) => pending.expiresMs));
    const timeoutMs = Math.max(1, expiresMs - env.monotonicMs());
    network.call(leader, method, withTerm(term, request), timeoutMs, (error, response) => {
      // The leader changed and the batch has already been retried.
      if (!this.#inFlight.delete(batch)) return;
      const isValid = error === null && response !== null && onResponse(bufferOf(response));
      if (!isValid) for (const pending of batch) this.#retry(pending);
    });
  }
}

/** Empties `queue`. */
function takeBatches<Request>(queue: Request[]): Request[][] {
  const batches: Request[][] = [];
  while (queue.length > 0) batches.push(queue.splice(0, MAX_IDS_PER_CALL));
  return batches;
}

/** NO_LEADER means that an entry which the request needed was lost with the leadership. */
function hasLostLeadership(error: Error | null): boolean {
  return error instanceof DomainError && (error.code === 'NOT_PRIMARY_LESSOR' || error.code === 'NO_LEADER');
}
