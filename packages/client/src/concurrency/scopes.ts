/** `withLock` and `whileLeader`: a lock or leadership for the time of a function, on a session of its own. */
import { type Bytes, copyBytes } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { localError } from '../base/errors.ts';
import { defaults } from '../base/options.ts';
import { hasCode, isOutage, sleep, throughOutages, throwIfAborted, unlessAborted } from '../base/waiting.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Comparison } from '../kv/txn.ts';
import { campaign } from './election.ts';
import { type LeaseSession, openLeaseSession } from './lease-session.ts';
import { lock } from './lock.ts';
import type { QueueEntry } from './wait-queue.ts';

/** What the function of `withLock` gets. */
export interface LockScope {
  /**
   * True while the lock is held. Pass it to `txn().if` or `transact`, so that a former holder cannot write.
   */
  readonly guard: Comparison;
  /** Aborted when the lock is lost, or when the caller's signal is. */
  readonly signal: AbortSignal;
  /** A fencing token for other systems: greater for every later holder. */
  readonly revision: number;
}

/** What the function of `whileLeader` gets. */
export interface LeaderScope extends LockScope {
  /** Replaces the value that `leader` and `observe` report. */
  proclaim(value: Bytes): Promise<void>;
}

export interface HoldOptions {
  /** How long others wait after this program has died or stalled. Default: 10. */
  readonly ttlSec?: number | undefined;
  /** Ends the wait, and is passed on to the function. What is held stays held until the function ends. */
  readonly signal?: AbortSignal | undefined;
}

export interface LeaderOptions extends HoldOptions {
  /** What `leader` and `observe` report while this call leads. Default: empty. */
  readonly value?: Bytes | undefined;
}

const HOLD_RULES: Rules<HoldOptions> = { ttlSec: is.positive, signal: is.signal };
const LEADER_RULES: Rules<LeaderOptions> = { ...HOLD_RULES, value: is.bytes };
const DEFAULT_TTL_SEC = 10;

/** @internal */
export async function withLock<T>(
  client: Keyspace,
  name: Bytes,
  work: (held: LockScope) => T | Promise<T>,
  options: HoldOptions,
): Promise<T> {
  const { signal } = checkOptions(options, HOLD_RULES);
  checkOptions({ work }, { work: is.function });
  const ownName = copyBytes(name);
  const held = await acquire(client, options, (session) => lock(session, ownName, { signal }));
  const { outcome, isLost } = await hold(held, signal, work);
  // An error that the loss has caused, such as an aborted request, would hide it.
  if (isLost) {
    const cause: unknown = outcome.status === 'rejected' ? outcome.reason : held.signal.reason;
    throw localError('LOCK_LOST', 'the lock was lost before the work had ended', cause);
  }
  if (outcome.status === 'rejected') throw outcome.reason;
  return outcome.value;
}

/** @internal */
export async function whileLeader(
  client: Keyspace,
  name: Bytes,
  work: (leading: LeaderScope) => unknown,
  options: LeaderOptions,
): Promise<void> {
  const { signal, value = '' } = checkOptions(options, LEADER_RULES);
  checkOptions({ work }, { work: is.function });
  const [ownName, ownValue] = [copyBytes(name), copyBytes(value)];
  try {
    for (;;) {
      const leadership = await acquire(client, options, (session) =>
        campaign(session, ownName, ownValue, { signal }),
      );
      const { outcome, isLost } = await hold(leadership, signal, (scope) =>
        work({ ...scope, proclaim: (next) => leadership.proclaim(next) }),
      );
      if (!isLost && outcome.status === 'fulfilled') return;
      if (!isLost && outcome.status === 'rejected' && !isOutage(outcome.reason)) throw outcome.reason;
      await sleep(defaults.retryPauseMs, signal);
    }
  } catch (error) {
    if (!signal?.aborted) throw error;
  }
}

/** Opens sessions until one lasts to the head of the queue. */
async function acquire<Entry extends QueueEntry>(
  client: Keyspace,
  { ttlSec = DEFAULT_TTL_SEC, signal }: HoldOptions,
  join: (session: LeaseSession) => Promise<Entry>,
): Promise<Entry> {
  const open = async (): Promise<LeaseSession> => {
    throwIfAborted(signal);
    // A session would take the signal as the order to stop its renewals, while the function may still run.
    const opening = openLeaseSession(client, { ttlSec });
    return unlessAborted(() => opening, signal).catch((error: unknown) => {
      opening.then((late) => late.close()).catch(() => {});
      throw error;
    });
  };
  for (;;) {
    let session: LeaseSession | undefined;
    try {
      session = await throughOutages(open, { signal });
      return await join(session);
    } catch (error) {
      await session?.[Symbol.asyncDispose]();
      if (!hasCode(error, 'SESSION_EXPIRED', 'LEASE_NOT_FOUND')) throw error;
    }
  }
}

/** Runs `work`, and then ends the entry and its session. */
async function hold<T>(
  entry: QueueEntry,
  outer: AbortSignal | undefined,
  work: (scope: LockScope) => T | Promise<T>,
): Promise<{ outcome: PromiseSettledResult<Awaited<T>>; isLost: boolean }> {
  await using _session = entry.session;
  const signal = outer === undefined ? entry.signal : AbortSignal.any([entry.signal, outer]);
  const [outcome] = await Promise.allSettled([
    Promise.try(work, { guard: entry.guard, signal, revision: entry.revision }),
  ]);
  if (entry.signal.aborted) return { outcome, isLost: true };
  // The news of a loss may still be on its way. Without an answer, the session was alive to the end.
  const leaving = entry.leave().catch(() => true);
  const wasHeld = await unlessAborted(() => leaving, outer).catch(() => true);
  return { outcome, isLost: !wasHeld };
}
