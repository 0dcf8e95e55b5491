/** The leases that claims are attached to. When one ends, its items are delivered again. */
import { convertTime, type Timer, type UpkeepClock, upkeepOf } from '../../base/clock.ts';
import { hasCode } from '../../base/waiting.ts';
import { type RecipeClient, renew } from '../client.ts';
import type { StepRunner } from './run-step.ts';

const MAX_RENEWAL_MS = 3_600_000;

/** @returns 0 if the database is full. The take then gets a lease of its own, since it helps to make room. */
export async function leaseForClaims(client: RecipeClient, ttlSec: number): Promise<bigint> {
  try {
    return (await client.lease.grant(ttlSec)).id;
  } catch (error) {
    if (hasCode(error, 'NO_SPACE')) return 0n;
    throw error;
  }
}

interface Listener {
  /** The lease has ended, or has not been renewed in time. It is told once. */
  onLost(): void;
  onRenewed(): void;
}

/** Keeps a worker's lease alive. */
export class Renewal {
  /** Also true once the lease is lost. */
  isStopped = false;
  readonly #steps: StepRunner;
  readonly #clock: UpkeepClock;
  readonly #kept: Disposable | undefined;
  readonly #lease: bigint;
  readonly #ttlMs: number;
  readonly #listener: Listener;
  #next: Timer | undefined;
  #deadline: Timer | undefined;
  #renewedMs = Number.NEGATIVE_INFINITY;

  /** @param askedMs when the lease was asked for, which is no later than its time began */
  constructor(steps: StepRunner, lease: bigint, ttlSec: number, askedMs: number, listener: Listener) {
    this.#steps = steps;
    this.#clock = upkeepOf(steps.clock);
    this.#kept = this.#clock.keep?.(lease);
    this.#lease = lease;
    this.#ttlMs = 1000 * ttlSec;
    this.#listener = listener;
    this.#extendFrom(convertTime(askedMs, steps.clock, this.#clock));
    this.#schedule();
  }

  stop(): void {
    this.isStopped = true;
    this.#kept?.[Symbol.dispose]();
    this.#next?.cancel();
    this.#deadline?.cancel();
  }

  #schedule(): void {
    this.#next = this.#clock.setTimer(Math.min(this.#ttlMs / 3, MAX_RENEWAL_MS), () => void this.#renew());
  }

  async #renew(): Promise<void> {
    const askedMs = this.#clock.monotonicMs();
    this.#schedule();
    // After an error, the next renewal may still come in time.
    const isRenewed = await renew(this.#steps.client, this.#lease).catch(() => null);
    if (this.isStopped || isRenewed === null) return;
    if (!isRenewed) return this.#lose();
    this.#extendFrom(askedMs);
    this.#listener.onRenewed();
  }

  #extendFrom(askedMs: number): void {
    const clock = this.#clock;
    this.#renewedMs = Math.max(this.#renewedMs, askedMs);
    this.#deadline?.cancel();
    this.#deadline = clock.setTimer(this.#renewedMs + this.#ttlMs - clock.monotonicMs(), () => this.#lose());
  }

  #lose(): void {
    this.stop();
    this.#listener.onLost();
  }
}
