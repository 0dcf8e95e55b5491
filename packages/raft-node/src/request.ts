/** One call of the user's, from its start until it is answered, times out or is aborted. */
import type { Clock } from './clock.ts';
import type { Env } from './env.ts';
import { RaftNodeError } from './errors.ts';

export interface RequestOptions {
  /** Aborting rejects the request with `ABORTED`. It has no effect if it had not been sent yet. */
  readonly signal?: AbortSignal | undefined;
  /** Takes the place of the node's `requestTimeoutMs`. */
  readonly timeoutMs?: number | undefined;
}

/** Node fires a longer timer at once. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** Requests that share a signal share one listener, because adding one takes time for each earlier one. */
const requestsBySignal = new WeakMap<AbortSignal, Set<Request>>();

export class Request {
  readonly promise: Promise<unknown>;
  isSettled = false;
  /** Whether the request has been handed to raft, and so can no longer be withdrawn. */
  mayTakeEffect = false;
  readonly #clock: Clock;
  readonly #answer = Promise.withResolvers<unknown>();
  /** The tick at which it times out, unless it has a timer of its own. */
  #deadline: number;
  #stopTimer: (() => void) | undefined;
  #sharers: Set<Request> | undefined;

  /** @throws TypeError for a wrong option, and RaftNodeError if the signal is already aborted */
  constructor(clock: Clock, env: Env, options: RequestOptions | undefined) {
    this.promise = this.#answer.promise;
    this.#clock = clock;
    this.#deadline = clock.deadline();
    if (options === undefined) return;
    const { signal, timeoutMs } = checked(options);
    if (signal?.aborted) throw abortError(signal, false);
    if (signal !== undefined) this.#sharers = Request.#sharersOf(signal).add(this);
    if (timeoutMs === undefined) return;
    this.#deadline = Number.POSITIVE_INFINITY;
    this.#stopTimer = env.repeat(timeoutMs, () => this.#timeOut());
  }

  resolve(value: unknown): void {
    this.#settle();
    this.#answer.resolve(value);
  }

  reject(error: unknown): void {
    this.#settle();
    this.#answer.reject(error);
  }

  /** Whoever holds the request calls this in each tick. Returns whether its caller still waits. */
  tick(): boolean {
    if (!this.isSettled && this.#deadline <= this.#clock.now) this.#timeOut();
    return !this.isSettled;
  }

  #timeOut(): void {
    this.reject(this.#clock.timeoutError(this.mayTakeEffect));
  }

  #settle(): void {
    this.isSettled = true;
    this.#stopTimer?.();
    this.#sharers?.delete(this);
  }

  static #sharersOf(signal: AbortSignal): Set<Request> {
    return requestsBySignal.getOrInsertComputed(signal, () => {
      const requests = new Set<Request>();
      const abortAll = (): void => {
        for (const request of requests) request.reject(abortError(signal, request.mayTakeEffect));
      };
      signal.addEventListener('abort', abortAll, { once: true });
      return requests;
    });
  }
}

function abortError({ reason }: AbortSignal, mayTakeEffect: boolean): RaftNodeError {
  const outcome = mayTakeEffect ? ', and may still take effect' : ' without effect';
  return new RaftNodeError('ABORTED', `the request was aborted${outcome}`, { cause: reason });
}

function checked(options: RequestOptions): RequestOptions {
  if (options instanceof AbortSignal) throw new TypeError('pass a signal as `{ signal }`');
  const unknown = Object.keys(options).find((name) => name !== 'signal' && name !== 'timeoutMs');
  if (unknown !== undefined) {
    throw new TypeError(`a request has no option \`${unknown}\`; the options are signal, timeoutMs`);
  }
  const { signal, timeoutMs = 1 } = options;
  if (signal !== undefined && !(signal instanceof AbortSignal)) {
    throw new TypeError('`signal` must be an AbortSignal');
  }
  if (typeof timeoutMs !== 'number' || !(timeoutMs > 0 && timeoutMs <= MAX_TIMEOUT_MS)) {
    throw new TypeError(`\`timeoutMs\` must be a number above 0, and at most ${MAX_TIMEOUT_MS}`);
  }
  return options;
}
