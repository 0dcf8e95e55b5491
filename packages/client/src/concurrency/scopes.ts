/** `withLock` and `whileLeader`: a lock or leadership for the time of a function. */
import { type Bytes, copyBytes, idOf, toBytes, toText } from '../base/bytes.ts';
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import type { Clock } from '../base/clock.ts';
import { localError } from '../base/errors.ts';
import { defaults } from '../base/options.ts';
import {
  anySignal,
  hasCode,
  isOutage,
  sleep,
  throughOutages,
  throwIfAborted,
  unlessAborted,
} from '../base/waiting.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Comparison } from '../kv/txn.ts';
import type { Agreement } from './agreement.ts';
import { campaign } from './election.ts';
import { type LeaseSession, openLeaseSession } from './lease-session.ts';
import { QueueEntry } from './queue-entry.ts';
import { type Loan, poolOf } from './session-pool.ts';
import { reachHead } from './wait-queue.ts';

/** What the function of `withLock` or `withPermit` gets. */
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

export interface LockOptions extends HoldOptions {
  /**
   * How long to wait for other holders, or for an outage to end. It does not limit the function. With 0, only
   * what is free now is taken. Default: without limit.
   */
  readonly waitMs?: number | undefined;
}

/** @internal What `withTurn` waits for. */
export interface Wanted {
  readonly noun: 'lock' | 'permit';
  readonly name: Bytes;
  /** What the caller has named it, if that is not `name`. */
  readonly label?: string;
  /** How many may hold it at once. */
  readonly limit: number;
  readonly agreement?: Agreement;
}

interface Held<T> {
  readonly outcome: PromiseSettledResult<Awaited<T>>;
  /** `unknown` if the release got no answer. The session was then alive to the end of the work. */
  readonly ending: 'released' | 'lost' | 'unknown';
}

/** @internal */
export const HOLD_RULES: Rules<HoldOptions> = { ttlSec: is.positive, signal: is.signal };
const LOCK_RULES: Rules<LockOptions> = {
  ...HOLD_RULES,
  waitMs: is.within(0, Number.POSITIVE_INFINITY),
};
const LEADER_RULES: Rules<LeaderOptions> = { ...HOLD_RULES, value: is.bytes };
const DEFAULT_TTL_SEC = 10;
/**
 * How long after `waitMs` the answer may come that the lock is free. A short wait could take none otherwise.
 */
const ANSWER_GRACE_MS = 1_000;

/** @internal */
export async function withLock<T>(
  client: Keyspace,
  name: Bytes,
  work: (held: LockScope) => T | Promise<T>,
  options: LockOptions,
): Promise<T> {
  return withTurn(client, { noun: 'lock', name: copyBytes(name), limit: 1 }, work, options);
}

/** @internal Holds a place at the head of a queue, on a shared session, while `work` runs. */
export async function withTurn<T>(
  client: Keyspace,
  wanted: Wanted,
  work: (held: LockScope) => T | Promise<T>,
  options: LockOptions,
): Promise<T> {
  const { ttlSec = DEFAULT_TTL_SEC, signal, waitMs } = checkOptions(options, LOCK_RULES);
  checkOptions({ work }, { work: is.function });
  const wait = (): ReturnType<typeof takeTurn> =>
    waitMs === undefined
      ? takeTurn(client, wanted, ttlSec, signal)
      : within(client.rpc.clock, waitMs, wanted.noun, (overdue, impatience) =>
          takeTurn(client, wanted, ttlSec, anySignal(overdue, signal), impatience),
        );
  const { tracer } = client.rpc.settings;
  const { entry, loan } = await (tracer?.span(
    { kind: wanted.noun, name: wanted.label ?? toText(toBytes(wanted.name)) },
    wait,
  ) ?? wait());
  const { outcome, ending } = await hold(entry, signal, work);
  loan.giveBack(ending !== 'released');
  // An error that the loss has caused, such as an aborted request, would hide it.
  if (ending === 'lost') {
    const cause: unknown = outcome.status === 'rejected' ? outcome.reason : entry.signal.reason;
    throw localError('LOCK_LOST', `the ${wanted.noun} was lost before the work had ended`, cause);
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
  await withSessions(client, options, async (session) => {
    const leadership = await campaign(session, ownName, ownValue, { signal });
    const { outcome, ending } = await hold(leadership, signal, (scope) =>
      work({ ...scope, proclaim: (next) => leadership.proclaim(next) }),
    );
    if (ending === 'lost') return 'again';
    if (outcome.status === 'fulfilled') return 'done';
    return isOutage(outcome.reason) ? 'again' : { error: outcome.reason };
  });
}

/**
 * @internal Runs `attempt` on a session of its own, and again on a new one if it asks for that or fails
 * because the session has ended. It resolves when the signal is aborted.
 * @param attempt returns an error that is to be thrown whatever its code
 */
export async function withSessions(
  client: Keyspace,
  { ttlSec = DEFAULT_TTL_SEC, signal }: HoldOptions,
  attempt: (session: LeaseSession) => Promise<'again' | 'done' | { readonly error: unknown }>,
): Promise<void> {
  const open = async (): Promise<LeaseSession> => {
    throwIfAborted(signal);
    // A session would take the signal as the order to stop its renewals, while the function may still run.
    const opening = openLeaseSession(client, { ttlSec });
    return unlessAborted(() => opening, signal).catch((error: unknown) => {
      opening.then((late) => late.close()).catch(() => {});
      throw error;
    });
  };
  const once = async (): ReturnType<typeof attempt> => {
    try {
      await using session = await throughOutages(open, { signal, clock: client.rpc.clock });
      return await attempt(session);
    } catch (error) {
      return isSessionEnd(error) ? 'again' : { error };
    }
  };
  while (!signal?.aborted) {
    const result = await once();
    if (result === 'done' || signal?.aborted) return;
    if (result !== 'again') throw result.error;
    await sleep(defaults.retryPauseMs, undefined, client.rpc.clock);
  }
}

/** Borrows sessions until one lasts to the head of the queue. */
async function takeTurn(
  client: Keyspace,
  { name, limit, agreement }: Wanted,
  ttlSec: number,
  signal: AbortSignal | undefined,
  impatience?: AbortSignal,
): Promise<{ readonly entry: QueueEntry; readonly loan: Loan }> {
  const queue = `${idOf(client.keyPrefix)}${idOf(name)} ${limit}`;
  const attempt = async () => {
    throwIfAborted(signal);
    const loan = poolOf(client).lend(queue, ttlSec);
    try {
      const session = await (signal ? unlessAborted(() => loan.session, signal) : loan.session);
      const request = {
        client,
        name,
        value: '',
        limit,
        agreement,
        line: queue,
        signal,
        impatience,
        waits: true,
      };
      return { entry: new QueueEntry((await reachHead(session, request))!), loan };
    } catch (error) {
      loan.giveBack(!hasCode(error, 'CANCELLED'));
      throw error;
    }
  };
  return throughOutages(attempt, {
    signal,
    clock: client.rpc.clock,
    isPassing: (error) => isOutage(error) || isSessionEnd(error),
  });
}

/**
 * @param wait gets a signal for the end of the grace, after which it is left to clean up by itself, and one
 *   for the end of `waitMs`
 * @throws ClientError WAIT_TIMED_OUT
 */
async function within<T>(
  clock: Clock,
  waitMs: number,
  noun: string,
  wait: (overdue: AbortSignal, impatience: AbortSignal) => Promise<T>,
): Promise<T> {
  const [overdue, impatience] = [new AbortController(), new AbortController()];
  const timeout = Symbol('timeout');
  let timer = clock.setTimer(waitMs, () => {
    timer = clock.setTimer(ANSWER_GRACE_MS, () => overdue.abort(timeout));
    impatience.abort(timeout);
  });
  try {
    return await unlessAborted(() => wait(overdue.signal, impatience.signal), overdue.signal);
  } catch (error) {
    if (!hasCode(error, 'CANCELLED') || error.cause !== timeout) throw error;
    throw localError('WAIT_TIMED_OUT', `the ${noun} was not free within ${waitMs} ms`);
  } finally {
    timer.cancel();
  }
}

function isSessionEnd(error: unknown): boolean {
  return hasCode(error, 'SESSION_EXPIRED', 'LEASE_NOT_FOUND');
}

/** Runs `work`, and then ends the entry. */
async function hold<T>(
  entry: QueueEntry,
  outer: AbortSignal | undefined,
  work: (scope: LockScope) => T | Promise<T>,
): Promise<Held<T>> {
  const scope = { guard: entry.guard, signal: anySignal(entry.signal, outer), revision: entry.revision };
  const [outcome] = await Promise.allSettled([Promise.try(work, scope)]);
  if (entry.signal.aborted) return { outcome, ending: 'lost' };
  // The news of a loss may still be on its way.
  const leaving = entry.leave();
  const answered = outer === undefined ? leaving : unlessAborted(() => leaving, outer);
  leaving.catch(() => {});
  try {
    return { outcome, ending: (await answered) ? 'released' : 'lost' };
  } catch {
    // A program that is being stopped may close its client next, so a cluster that works gets a moment.
    if (outer?.aborted) await entry.session.client.rpc.dispose(leaving);
    return { outcome, ending: 'unknown' };
  }
}
