/** What the recipes need from a client, and the helpers they share. */
import { ClientError, localError } from '../errors.ts';
import type { Kv } from '../kv.ts';
import type { KeySelector } from '../range.ts';
import type { KeyValue, RangeResult, TxnResult } from '../response.ts';

/** A `Client` is one. A member has its own, in-process, to run the same recipes for HTTP callers. */
export interface RecipeClient {
  readonly kv: Kv;
  readonly lease: {
    grant(ttlSec: number): Promise<{ readonly id: bigint; readonly ttlSec: number }>;
    revoke(id: bigint): Promise<unknown>;
    keepAliveOnce(id: bigint): Promise<{ readonly ttlSec: number }>;
  };
  /** Clients of one group take turns at a key that they contend for. Default: a group of its own. */
  readonly group?: object;
  /** See `Client.waitForChange`. */
  waitForChange(selector: KeySelector, revision: number, waitMs: number, signal?: AbortSignal): Promise<void>;
}

export interface AbortOptions {
  /** Aborting it fails the call with CANCELLED. Writes that are under way, and clean-ups, are awaited. */
  readonly signal?: AbortSignal | undefined;
}

export interface WaitOptions extends AbortOptions {
  /** How long to wait for others. Each request still has its own timeout. Default: without limit. */
  readonly waitMs?: number | undefined;
}

export interface SessionOptions {
  /** Ties the key to a session, such as a `LeaseSession`: it is deleted when the session ends. */
  readonly session?: { readonly leaseId: bigint } | undefined;
}

/** A watch on a partitioned member stays silent, so waiters repeat their linearizable read this often. */
const RECHECK_MS = 3_000;

/** The time limit of a loop that alternates between reading and waiting. */
export class Wait {
  private readonly client: RecipeClient;
  private readonly signal: AbortSignal | undefined;
  private readonly deadlineMs: number;

  constructor(client: RecipeClient, { waitMs = Number.POSITIVE_INFINITY, signal }: WaitOptions) {
    this.client = client;
    this.signal = signal;
    this.deadlineMs = performance.now() + waitMs;
  }

  get isOver(): boolean {
    return !(performance.now() < this.deadlineMs);
  }

  /** Repeats `read` once if it times out, as it does at a frozen member until a ping ends that connection. */
  async read<T>(read: () => Promise<T>): Promise<T> {
    try {
      return await unlessAborted(read, this.signal);
    } catch (error) {
      if (!isTimeout(error) || this.isOver) throw error;
      return unlessAborted(read, this.signal);
    }
  }

  /** Resolves when it is time to read again. */
  forChange(selector: KeySelector, revision: number): Promise<void> {
    const waitMs = Math.max(0, Math.min(RECHECK_MS, this.deadlineMs - performance.now()));
    return this.client.waitForChange(selector, revision, waitMs, this.signal);
  }
}

/** Whether a call used up its time. Either side may notice that first. */
export function isTimeout(error: unknown): boolean {
  const code = error instanceof ClientError ? error.code : null;
  return code === 'DEADLINE_EXCEEDED' || code === 'CONTEXT_DEADLINE_EXCEEDED';
}

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted) throw localError('CANCELLED', 'the call was cancelled', signal.reason);
}

/** Stops waiting for `work` when `signal` is aborted. The work itself goes on, so it should not write. */
export async function unlessAborted<T>(work: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  throwIfAborted(signal);
  const aborted = Promise.withResolvers<void>();
  const onAbort = (): void => aborted.resolve();
  signal?.addEventListener('abort', onAbort);
  try {
    const working = work();
    await Promise.race([working, aborted.promise]);
    throwIfAborted(signal);
    return await working;
  } finally {
    signal?.removeEventListener('abort', onAbort);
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
