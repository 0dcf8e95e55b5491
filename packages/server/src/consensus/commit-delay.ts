/**
 * On a slow disk, holds the next batch until the clients of the last one have written again.
 *
 * Clients that write one request after another otherwise split into two groups. Each returns just after the
 * other's sync has begun, so every write waits for two syncs:
 *
 *   without   |--- sync A ---|--- sync B ---|--- sync A ---|--- sync B ---|
 *   with      |--- sync A ---| |-- sync A+B --| |-- sync A+B --| |-- sync A+B --|
 *
 * Clients that do not return at once only lose by it. So the delay goes on only while most of its waits end
 * in time. PostgreSQL's `commit_delay` has the same purpose, with a fixed duration.
 */
import type { Entry } from '@quorate/raft';
import type { Env, Timer } from '../env.ts';

/** Timers are too coarse for a faster disk, and clients take about as long to return. */
const MIN_SYNC_MS = 1;
/** A larger batch is limited by the disk's bandwidth, which a pause only wastes. */
const MAX_BATCH_BYTES = 256 * 1024;
/** A wait pays if this share of the clients returns within that share of a sync. */
const RETURNING_SHARE = 0.9;
const WAIT_SHARE = 2 / 3;
/** On a disk that takes seconds, a wait in vain must not push writes past their deadlines. */
const MAX_WAIT_MS = 20;
/** A wait that pays earns one credit, and any other costs this many. */
const MISS_COST = 3;
const MAX_CREDIT = 5 * MISS_COST;
/** Batches without a delay once the credit is used up. So few attempts hardly show in the 99th percentile. */
const BACKOFF_BATCHES = 200;

export class CommitDelay {
  readonly #env: Pick<Env, 'monotonicMs' | 'setTimer'>;
  readonly #onTimeout: () => void;
  #timer: Timer | null = null;
  #deadlineMs = 0;
  #awaitedProposals = 0;
  #credit = 0;
  #backoffBatches = 0;

  constructor(env: Pick<Env, 'monotonicMs' | 'setTimer'>, onTimeout: () => void) {
    this.#env = env;
    this.#onTimeout = onTimeout;
  }

  get isHolding(): boolean {
    return this.#timer !== null;
  }

  /**
   * Begins to hold, if that is likely to pay.
   * @param synced the batch that has just become durable
   * @param queued how many proposals wait for the next one
   * @param syncMs what a sync takes at best
   */
  begin(synced: readonly Entry[], queued: number, syncMs: number): void {
    const hasConcurrentWriters = synced.length > 0 && synced.length + queued > 1;
    if (syncMs < MIN_SYNC_MS || !hasConcurrentWriters || this.isHolding) return;
    if (this.#backoffBatches > 0) {
      this.#backoffBatches--;
      return;
    }
    if (synced.reduce((bytes, { data }) => bytes + data.length, 0) > MAX_BATCH_BYTES) return;
    const waitMs = Math.min(WAIT_SHARE * syncMs, MAX_WAIT_MS);
    this.#awaitedProposals = Math.ceil(RETURNING_SHARE * synced.length);
    this.#deadlineMs = this.#env.monotonicMs() + waitMs;
    // Node's timers may fire a millisecond early.
    this.#timer = this.#env.setTimer(Math.round(waitMs) + 1, () => {
      this.#end(false);
      this.#onTimeout();
    });
  }

  /** Counts new proposals, which may end the hold. */
  arrived(proposals: number): void {
    if (!this.isHolding) return;
    this.#awaitedProposals -= proposals;
    const isInTime = this.#env.monotonicMs() <= this.#deadlineMs;
    if (!isInTime || this.#awaitedProposals <= 0) this.#end(isInTime);
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  #end(hasPaid: boolean): void {
    this.cancel();
    this.#credit = Math.min(MAX_CREDIT, this.#credit + (hasPaid ? 1 : -MISS_COST));
    if (this.#credit >= 0) return;
    this.#credit = 0;
    this.#backoffBatches = BACKOFF_BATCHES;
  }
}
