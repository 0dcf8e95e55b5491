/**
 * Sends a client's calls for one window in rounds. A round has all calls that have come since the one before,
 * and those that ask for the same share a write. Its refunds go first, so that no call is refused for an
 * admission that this client has already given back.
 */
import type { Rate } from '@quorate/procedures';
import type { Admission } from '@quorate/proto';
import { idOf, toBytes } from '../../base/bytes.ts';
import { type ClientError, forCaller, localError } from '../../base/errors.ts';
import { tracedBatch } from '../../base/tracer.ts';
import { nextTurn, throwIfAborted } from '../../base/waiting.ts';
import { contend } from '../../keyspace/contention.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { callRun } from '../../rpc/run-on-member.ts';
import { admitByLease } from './by-lease.ts';

export interface RateOptions {
  /** How much of the limit the call uses. Default: 1. */
  readonly cost?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Default: the client's `callTimeoutMs`. */
  readonly timeoutMs?: number | undefined;
}

export interface RateDecision {
  readonly allowed: boolean;
  /** How much of the limit is left. */
  readonly remaining: number;
  /** How long to wait before there is room for the call. It is 0 if the call is allowed. */
  readonly retryAfterMs: number;
  /** How long it takes until `remaining` has grown enough for one more call of this cost. */
  readonly resetAfterMs: number;
}

interface Change extends RateOptions {
  readonly verb: 'take' | 'refund';
  readonly rate: Rate;
  readonly cost: number;
  readonly traceparent: string | undefined;
}

interface Pending extends Change, Omit<PromiseWithResolvers<RateDecision>, 'promise'> {
  state: 'waiting' | 'sent' | 'abandoned';
}

interface Line {
  /** The calls of the next round. */
  calls: Pending[];
  hasBegun: boolean;
}

/** For each client, the windows that have calls. */
const linesOfClient = new WeakMap<object, Map<string, Line>>();

export function change(client: Keyspace, path: string, asked: Change): Promise<RateDecision> {
  const { rpc } = client;
  const { verb, rate, cost, signal, timeoutMs, traceparent } = asked;
  throwIfAborted(signal);
  const { promise, resolve, reject } = Promise.withResolvers<RateDecision>();
  const call: Pending = { verb, rate, cost, timeoutMs, traceparent, resolve, reject, state: 'waiting' };
  const lines = linesOfClient.getOrInsertComputed(rpc, () => new Map());
  const id = `${idOf(client.keyPrefix)} ${path}`;
  const line = lines.getOrInsertComputed(id, () => ({ calls: [], hasBegun: false }));
  if (line.calls.push(call) === 1 && !line.hasBegun) void serve(client, path, line, () => lines.delete(id));
  // A call of the first round has the time limit of its write, whose error names the cause.
  if (!line.hasBegun && timeoutMs === undefined && signal === undefined) return promise;

  const abandon = (error: ClientError): void => {
    reject(forCaller(error, call.state === 'sent'));
    call.state = 'abandoned';
  };
  const limitMs = timeoutMs ?? rpc.settings.callTimeoutMs;
  const timer = rpc.callClock.setTimer(limitMs, () =>
    abandon(localError('DEADLINE_EXCEEDED', `the rate limit gave no answer within ${limitMs} ms`)),
  );
  const onAbort = (): void => abandon(rpc.abortError(signal));
  signal?.addEventListener('abort', onAbort);
  return promise.finally(() => {
    timer.cancel();
    signal?.removeEventListener('abort', onAbort);
  });
}

async function serve(client: Keyspace, path: string, line: Line, onEmpty: () => void): Promise<void> {
  while (line.calls.length > 0) {
    // In a browser, only the calls that were made together share a write.
    await nextTurn();
    const { calls } = line;
    [line.calls, line.hasBegun] = [[], true];
    for (const verb of ['refund', 'take']) {
      const due = calls.filter((call) => call.verb === verb && call.state === 'waiting');
      if (due.length === 1) await write(client, path, due);
      else if (due.length > 1)
        await Promise.all(Array.from(Map.groupBy(due, kindOf).values(), (same) => write(client, path, same)));
    }
  }
  onEmpty();
}

function kindOf({ rate, cost, timeoutMs }: Change): string {
  return `${rate.limit} ${rate.perMs} ${cost} ${timeoutMs}`;
}

/** Settles the calls, and never rejects. */
async function write(client: Keyspace, path: string, calls: readonly Pending[]): Promise<void> {
  for (const call of calls) call.state = 'sent';
  const first = calls[0]!;
  try {
    const admission = await tracedBatch(client.rpc.settings.tracer, calls, () =>
      ask(client, path, first, calls.length),
    );
    for (const [at, call] of calls.entries()) call.resolve(decisionOf(admission, (at + 1) * first.cost));
  } catch (error) {
    for (const call of calls) call.reject(error);
  }
}

async function ask(client: Keyspace, path: string, asked: Change, calls: number): Promise<Admission> {
  const { verb, rate, timeoutMs } = asked;
  const [count, cost] = verb === 'take' ? [calls, asked.cost] : [-calls * asked.cost, 1];
  const key = toBytes(path);
  const { limit, perMs, fixed } = rate;
  // Members of feature level 2 know only the first form.
  const request =
    cost === 1 && !fixed
      ? { key, rate: { limit, perMs, count } }
      : { key, admit: { limit, perMs, count, cost, fixed } };
  const response = await callRun(client.kv.rpc, request, timeoutMs === undefined ? {} : { timeoutMs });
  if (response === null)
    return contend(client, path, undefined, () => admitByLease(client, path, rate, count, cost));
  if (response.admission !== undefined) return response.admission;
  throw localError('BAD_RESPONSE', `${path} ${response.refusal || 'got no decision'}`);
}

/** @param needed the cost of the call, and of those before it in the same write */
function decisionOf({ admitted, remaining, resetAfterMs: reset }: Admission, needed: number): RateDecision {
  const resetAfterMs = Number(reset);
  if (needed > admitted) return { allowed: false, remaining, retryAfterMs: resetAfterMs, resetAfterMs };
  return { allowed: true, remaining: remaining + admitted - needed, retryAfterMs: 0, resetAfterMs };
}
