/**
 * Tracks lease expiry on the leader, and proposes the revocation of expired leases (`#revokeDue`).
 *
 * A single timer is set for the earliest lease. Revocations are limited in concurrency and by a token bucket,
 * so that a mass expiry does not starve client writes. The backlog waits in the heap, and failures are
 * retried. Grants have no such limits, so each one earns revocations beyond them while there is a backlog.
 *
 * Losing leadership discards all of this state, since the new leader restarts the TTLs (case 53).
 */
import type { Env, Timer } from '../env.ts';
import { ExpiryHeap } from './expiry-heap.ts';
import type { Lease, LeaseTable } from './lease-table.ts';

export interface ExpiryLimits {
  readonly maxRevokesInFlight: number;
  readonly maxRevokesPerSec: number;
  readonly retryMs: number;
}

export const EXPIRY_LIMITS: ExpiryLimits = {
  /** A few log batches' worth: the next ones wait while the disk syncs. */
  maxRevokesInFlight: 64,
  /** About a fifth of what a member applies in a second; etcd does 1,000. */
  maxRevokesPerSec: 5_000,
  retryMs: 500,
};

/** Capacity of the token bucket, as time at the full rate. */
const BURST_MS = 20;
/** More than one, so that the backlog shrinks. */
const REVOKES_PER_GRANT = 2;
/** Bounds those revocations, both saved up and in flight. It is well below the member's limits on load. */
const MAX_EARNED = 2_048;
/** Writes wait behind revocations, so one counts once more for each so many keys. */
const KEYS_PER_REVOKE = 4;

export class Expiry {
  readonly #env: Env;
  readonly #limits: ExpiryLimits;
  readonly #revoke: (lease: Lease, done: () => void) => void;
  readonly #countKeys: (lease: Lease, limit: number) => number;
  readonly #leases: LeaseTable;
  /** Holds each lease under its expiry, or under the retry time after a failed revocation. */
  #heap = new ExpiryHeap();
  #timer: { readonly timer: Timer; readonly dueMs: number } | null = null;
  #inFlight = 0;
  /** One token allows one revocation. */
  #tokens = 0;
  #refilledMs = 0;
  /** Revocations that grants have earned, and that need no token. Negative after a large one. */
  #earned = 0;
  /** Incremented on each start and stop, to ignore the results of earlier proposals. */
  #epoch = 0;
  #running = false;
  #revoking = false;

  /** @param revoke proposes a revocation; it may call `done` synchronously */
  constructor(
    env: Env,
    limits: ExpiryLimits,
    leases: LeaseTable,
    revoke: (lease: Lease, done: () => void) => void,
    countKeys: (lease: Lease, limit: number) => number,
  ) {
    this.#env = env;
    this.#limits = limits;
    this.#leases = leases;
    this.#revoke = revoke;
    this.#countKeys = countKeys;
  }

  get running(): boolean {
    return this.#running;
  }

  /** No lease that is still alive expires before this. */
  get firstDueMs(): number {
    return this.#heap.firstDueMs;
  }

  /** Starts tracking `leases`, whose `expiryMs` must be set. */
  start(leases: Iterable<Lease>): void {
    this.stop();
    this.#running = true;
    for (const lease of leases) this.#heap.set(lease.slot, lease.expiryMs);
    this.#tokens = 0;
    this.#refilledMs = this.#env.monotonicMs();
    this.#arm();
  }

  stop(): void {
    this.#running = false;
    this.#epoch += 1;
    this.#inFlight = this.#earned = 0;
    this.#heap = new ExpiryHeap();
    this.#timer?.timer.cancel();
    this.#timer = null;
  }

  /** Starts the TTL of a lease that has just been granted. */
  add(lease: Lease): void {
    const nowMs = this.#env.monotonicMs();
    if (this.#heap.firstDueMs <= nowMs) this.#earned = Math.min(MAX_EARNED, this.#earned + REVOKES_PER_GRANT);
    this.set(lease, nowMs + lease.ttlSec * 1000);
  }

  set(lease: Lease, expiryMs: number): void {
    lease.expiryMs = expiryMs;
    this.#heap.set(lease.slot, expiryMs);
    this.#arm();
  }

  forget(lease: Lease): void {
    this.#heap.delete(lease.slot);
  }

  /** Revokes as many expired leases as the limits allow, and sets the timer for the rest. */
  #revokeDue(): void {
    if (!this.#running || this.#revoking) return;
    // Guards against re-entry from a proposal that fails synchronously.
    this.#revoking = true;
    const nowMs = this.#env.monotonicMs();
    this.#refill(nowMs);
    while (this.#heap.firstDueMs <= nowMs) {
      const hasToken = this.#tokens >= 1 && this.#inFlight < this.#limits.maxRevokesInFlight;
      if (!hasToken && (this.#earned <= 0 || this.#inFlight >= MAX_EARNED)) break;
      const lease = this.#leases.at(this.#heap.pop());
      if (hasToken) this.#tokens -= 1;
      else this.#earned -= this.#costOf(lease);
      this.#propose(lease);
    }
    if (this.#heap.firstDueMs > nowMs) this.#earned = 0;
    this.#revoking = false;
    this.#arm();
  }

  #costOf(lease: Lease): number {
    return 1 + Math.floor(this.#countKeys(lease, MAX_EARNED) / KEYS_PER_REVOKE);
  }

  #propose(lease: Lease): void {
    const epoch = this.#epoch;
    this.#inFlight += 1;
    this.#revoke(lease, () => {
      if (epoch !== this.#epoch) return;
      this.#inFlight -= 1;
      if (lease.exists) this.#heap.set(lease.slot, this.#env.monotonicMs() + this.#limits.retryMs);
      this.#revokeDue();
    });
  }

  #refill(nowMs: number): void {
    const { maxRevokesPerSec } = this.#limits;
    const most = Math.max(1, (maxRevokesPerSec * BURST_MS) / 1000);
    const gained = ((nowMs - this.#refilledMs) * maxRevokesPerSec) / 1000;
    this.#tokens = Math.min(most, this.#tokens + gained);
    this.#refilledMs = nowMs;
  }

  #arm(): void {
    const { size, firstDueMs } = this.#heap;
    // At the concurrency limit no timer is needed, because the next completion continues the work.
    if (!this.#running || size === 0 || this.#inFlight >= this.#limits.maxRevokesInFlight) return;
    const nowMs = this.#env.monotonicMs();
    // When out of tokens, wait for half a bucket instead of waking up for each lease.
    const dueMs = firstDueMs > nowMs || this.#tokens >= 1 ? firstDueMs : nowMs + BURST_MS / 2;
    if (this.#timer !== null) {
      if (this.#timer.dueMs <= dueMs) return;
      this.#timer.timer.cancel();
    }
    const delayMs = Math.max(0, dueMs - nowMs);
    const timer = this.#env.setTimer(delayMs, () => {
      this.#timer = null;
      this.#revokeDue();
    });
    this.#timer = { timer, dueMs };
  }
}
