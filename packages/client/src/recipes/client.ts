/** What the recipes need from a client, and the helpers they share. */
import { is, type Rules } from '../base/check-options.ts';
import { type Clock, systemClock, type Timer } from '../base/clock.ts';
import { ClientError, localError } from '../base/errors.ts';
import type { AbortOptions, CallOptions } from '../base/options.ts';
import type { KeySelector } from '../base/range.ts';
import type { KeyValue, RangeResult, TxnResult } from '../base/response.ts';
import type { Tracer } from '../base/tracer.ts';
import { isHistoryLost, throughOutages, unlessAborted } from '../base/waiting.ts';
import type { Kv } from '../kv/kv.ts';
import type { RenewalListener } from '../lease/keep-alive.ts';

/**
 * A `Client` or a `Namespace` is one. A member has its own, in-process, to run the same recipes for HTTP
 * callers.
 */
export interface RecipeClient {
  readonly kv: Kv;
  readonly lease: {
    grant(ttlSec: number): Promise<{ readonly id: bigint; readonly ttlSec: number }>;
    revoke(id: bigint): Promise<unknown>;
    keepAliveOnce(id: bigint): Promise<{ readonly ttlSec: number }>;
    /** @internal See `Leases.keepGranted`. A member's own client runs no worker, and tells no listener. */
    keepGranted(id: bigint, ttlSec: number, askedMs: number, listener?: RenewalListener): Timer;
  };
  /** Where its time comes from. Default: the system's clock. */
  readonly clock?: Clock;
  /** See `Client.now`. Without it, the recipes go by `clock`. */
  now?(options?: CallOptions): Promise<number | null>;
  /** @internal */
  readonly rpc?: { readonly settings: { readonly tracer: Tracer | undefined } };
  /** That of a namespace. */
  readonly keyPrefix?: Uint8Array;
  /** Clients of one group take turns at a key that they contend for. Default: a group of its own. */
  readonly group?: object;
  /** Set if it cannot turn to another member. Waits then fail in an outage, so that their callers can. */
  readonly isLocal?: boolean;
  /** See `Client.waitForChange`. */
  waitForChange(
    selector: KeySelector,
    revision: number,
    waitMs: number,
    signal?: AbortSignal,
    recheckMs?: number,
  ): Promise<void>;
}

export interface WaitOptions extends AbortOptions {
  /**
   * How long to wait for others, or for an outage to end. Each request still has its own timeout. Default:
   * without limit.
   */
  readonly waitMs?: number | undefined;
}

export interface SessionOptions {
  /** Ties the key to a session, such as a `LeaseSession`: it is deleted when the session ends. */
  readonly session?: { readonly leaseId: bigint } | undefined;
}

export const WAIT_RULES: Rules<WaitOptions> = { waitMs: is.number, signal: is.signal };

export const SESSION_RULES: Rules<SessionOptions> = {
  session: {
    expected: 'a session, or { leaseId }',
    accepts: (value) => {
      const leaseId = (value as SessionOptions['session'] | null)?.leaseId;
      // The id 0 means no lease, and so a key that stays for ever.
      return is.id.accepts(leaseId) && Number(leaseId) !== 0;
    },
  },
};

/** A watch on a partitioned member stays silent, so waiters repeat their linearizable read this often. */
export const RECHECK_MS = 3_000;

/** @internal */
export function clockOf({ clock }: RecipeClient): Clock {
  return clock ?? systemClock;
}

/** The time limit of a loop that alternates between reading and waiting. */
export class Wait {
  readonly #client: RecipeClient;
  readonly #signal: AbortSignal | undefined;
  readonly #clock: Clock;
  readonly #deadlineMs: number;

  constructor(client: RecipeClient, { waitMs = Number.POSITIVE_INFINITY, signal }: WaitOptions) {
    this.#client = client;
    this.#signal = signal;
    this.#clock = clockOf(client);
    this.#deadlineMs = this.#clock.monotonicMs() + waitMs;
  }

  get isOver(): boolean {
    return !(this.#clock.monotonicMs() < this.#deadlineMs);
  }

  /** Repeats `step`, which must be safe to repeat, until an outage or the time is over. */
  persist<T>(step: () => Promise<T>): Promise<T> {
    return throughOutages(step, {
      signal: this.#signal,
      deadlineMs: this.#client.isLocal ? 0 : this.#deadlineMs,
      clock: this.#clock,
    });
  }

  /** Like `persist`, but an abort does not wait for the answer. */
  read<T>(read: () => Promise<T>): Promise<T> {
    return this.persist(() => unlessAborted(read, this.#signal));
  }

  /** Resolves when it is time to read again, which is after `recheckMs` or `dueInMs` at the latest. */
  async forChange(
    selector: KeySelector,
    revision: number,
    recheckMs = RECHECK_MS,
    dueInMs = Number.POSITIVE_INFINITY,
  ): Promise<void> {
    const waitMs = Math.max(0, Math.min(dueInMs, this.#deadlineMs - this.#clock.monotonicMs()));
    await this.#client
      .waitForChange(selector, revision, waitMs, this.#signal, recheckMs)
      .catch((error: unknown) => {
        if (!isHistoryLost(error)) throw error;
      });
  }
}

/** The keys that operation `index` of a transaction read. */
export function keysRead(result: TxnResult, index: number): readonly KeyValue[] {
  return rangeRead(result, index).kvs;
}

/** The number of keys in its range, whatever its limit. */
export function countRead(result: TxnResult, index: number): number {
  return rangeRead(result, index).count;
}

function rangeRead({ responses }: TxnResult, index: number): RangeResult {
  const response = responses[index];
  if (response?.kind !== 'range') throw localError('BAD_RESPONSE', 'a transaction lacks a range response');
  return response;
}

/** @returns false if the lease has ended */
export async function renew(client: RecipeClient, lease: bigint): Promise<boolean> {
  try {
    await client.lease.keepAliveOnce(lease);
    return true;
  } catch (error) {
    if (error instanceof ClientError && error.code === 'LEASE_NOT_FOUND') return false;
    throw error;
  }
}

/** Revokes a lease that is no longer needed. If that fails, it expires by itself. */
export async function discard(client: RecipeClient, lease: bigint): Promise<void> {
  await client.lease.revoke(lease).catch(() => {});
}
