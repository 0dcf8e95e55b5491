/**
 * One unary call, through all its attempts. The rules are those of etcd's Go client:
 * - A read is retried on another endpoint whenever one is unavailable, up to 100 times, with 25 ms between
 *   rounds.
 * - A write is retried only if no server has taken it.
 * - A call whose token is rejected is repeated with a new one. This is safe for writes too, because the
 *   server checks the token before it changes anything.
 * - A call that is refused for its user's limit is retried like a read, since it has changed nothing.
 * - A call that a learner rejects is retried if there are other endpoints.
 */

import { type Codec, services, type UnaryMethod } from '@quorate/proto';
import type { Timer } from '../base/clock.ts';
import {
  asClientError,
  type ClientError,
  forCaller,
  isRefusal,
  localError,
  timedOut,
} from '../base/errors.ts';
import { type CallOptions, defaults } from '../base/options.ts';
import { type Dispatcher, Job } from './dispatcher.ts';
import type { Endpoint, Endpoints } from './endpoints.ts';
import type { Token, TokenCache } from './token.ts';
import type { Cancellable, UnaryListener } from './transport.ts';

/** Only a `read` may be retried when the outcome of an attempt is unknown. */
export type CallKind = 'read' | 'write';

const LOGIN = services['etcdserverpb.Auth'].Authenticate.path;
/** Other calls wait for a login. The other two wait for other calls, and could fill an endpoint for ever. */
const UNCOUNTED: ReadonlySet<string> = new Set([
  LOGIN,
  services['v3lockpb.Lock'].Lock.path,
  services['v3electionpb.Election'].Campaign.path,
]);

export interface CallContext {
  readonly dispatcher: Dispatcher;
  readonly endpoints: Endpoints;
  readonly tokens: TokenCache;
  readonly requireLeader: boolean;
  onResponse(response: unknown): void;
}

interface Failure {
  /** Other calls may share it. */
  readonly error: ClientError;
  readonly outcomeUnknown: boolean;
}

export class UnaryCall<R> extends Job implements UnaryListener {
  readonly needsToken: boolean;
  readonly isCounted: boolean;
  attempts = 0;
  /** That of the last attempt. */
  endpoint: Endpoint | undefined;
  onAttempt: ((endpoint: string) => void) | undefined;
  traceparent: string | undefined;
  readonly #context: CallContext;
  readonly #method: UnaryMethod<unknown, R>;
  readonly #request: Uint8Array;
  readonly #kind: CallKind;
  readonly #requireLeader: boolean;
  /**
   * Null once the call has ended. The call itself may stay until a full garbage collection, and a promise
   * would keep the decoded answer alive that long, which doubles the cost of a list.
   */
  #outcome: PromiseWithResolvers<R> | null = Promise.withResolvers();
  #token: Token | undefined;
  #renewals = 0;
  /** The last refusal for the user's limit, which explains why the call then runs out of time. */
  #limited: ClientError | undefined;
  #attempt: Cancellable | null = null;
  #pause: Timer | undefined;

  constructor(
    context: CallContext,
    method: UnaryMethod<unknown, R>,
    request: Uint8Array,
    kind: CallKind,
    options: CallOptions,
  ) {
    super(options);
    // The token of a login may have expired.
    this.needsToken = method.path !== LOGIN;
    this.isCounted = !UNCOUNTED.has(method.path);
    this.#context = context;
    this.#method = method;
    this.#request = request;
    this.#kind = kind;
    this.#requireLeader = options.requireLeader ?? context.requireLeader;
  }

  /** Call it before the call is submitted. */
  result(): Promise<R> {
    return this.#outcome!.promise.catch(throwForCaller);
  }

  get isUnderWay(): boolean {
    return this.#attempt !== null;
  }

  start(endpoint: Endpoint, token: Token): void {
    this.attempts++;
    this.endpoint = endpoint;
    this.#token = token;
    this.onAttempt?.(endpoint.name);
    const requireLeader = this.#requireLeader;
    const { deadline, traceparent } = this;
    const head = { token: token.value, requireLeader, deadline, traceparent };
    try {
      this.#attempt = endpoint.channel.unary(this.#method, this.#request, head, this);
    } catch (error) {
      // This may run on behalf of another call, which must not get the error.
      this.#fail(asClientError(error), false);
      return;
    }
    if (this.isCounted) endpoint.openCalls++;
  }

  onResponse(bytes: Uint8Array): void {
    const { dispatcher, endpoints } = this.#context;
    let response: R;
    try {
      response = decodeResponse(this.#method.response, bytes);
    } catch (error) {
      this.#endAttempt();
      this.#fail(asClientError(error), true);
      return;
    }
    const mismatch = endpoints.checkCluster(this.endpoint!, response, this.#method.path);
    if (mismatch) {
      this.onError(mismatch);
      return;
    }
    dispatcher.answeredAt = dispatcher.clock.wallMs();
    dispatcher.remove(this);
    this.#endAttempt();
    this.#context.onResponse(response);
    this.#outcome?.resolve(response);
    this.#outcome = null;
  }

  onError(error: ClientError): void {
    const { dispatcher, endpoints, tokens } = this.#context;
    // The connections close before the dispatcher has come to every call of a large burst.
    if (dispatcher.isClosed) {
      this.abort(dispatcher.abortError(undefined));
      return;
    }
    if (error.status === 'UNAVAILABLE' && error.code !== 'USER_LIMIT_REACHED')
      endpoints.onUnavailable(this.endpoint!.name);
    else if (error.fromServer) dispatcher.answeredAt = dispatcher.clock.wallMs();
    this.#endAttempt();
    this.#limited = error.code === 'USER_LIMIT_REACHED' ? error : undefined;
    const isRenewed = this.needsToken && tokens.invalidate(error, this.#token!);
    if (isRenewed && this.#renewals++ < defaults.tokenRenewals) dispatcher.submit(this);
    else if (this.attempts >= defaults.readAttempts || !mayRetry(error, this.#kind, endpoints))
      this.#fail(error, !isRefusal(error));
    else if (this.attempts % endpoints.count !== 0) dispatcher.submit(this);
    else
      this.#pause = dispatcher.clock.setTimer(withJitter(defaults.retryPauseMs), () =>
        dispatcher.submit(this),
      );
  }

  abort(error: ClientError): void {
    const attempt = this.#attempt;
    this.#pause?.cancel();
    const isLimited = error.code === 'DEADLINE_EXCEEDED' && this.#limited !== undefined;
    this.#fail(isLimited ? timedOut(error.message, this.#limited) : error, attempt !== null);
    if (attempt === null) return;
    attempt.cancel();
    this.#endAttempt();
  }

  #endAttempt(): void {
    this.#attempt = null;
    if (!this.isCounted) return;
    this.endpoint!.openCalls--;
    this.#context.dispatcher.advance();
  }

  #fail(error: ClientError, mayHaveRun: boolean): void {
    this.#context.dispatcher.remove(this);
    this.#outcome?.reject({ error, outcomeUnknown: mayHaveRun && this.#kind === 'write' } satisfies Failure);
    this.#outcome = null;
  }
}

function throwForCaller({ error, outcomeUnknown }: Failure): never {
  throw forCaller(error, outcomeUnknown);
}

/** Whether a call that got no answer but `error` may be sent again. */
export function mayRetry(error: ClientError, kind: CallKind, endpoints: Endpoints): boolean {
  if (error.code === 'MEMBER_JOINING' || error.code === 'CONNECTION_FAILED') return true;
  if (error.code === 'USER_LIMIT_REACHED') return true;
  if (error.code === 'NOT_SUPPORTED_FOR_LEARNER') return endpoints.count > 1;
  return kind === 'read' && error.status === 'UNAVAILABLE';
}

/** Varies a pause by 10 %, so that many clients do not retry at the same moment. */
export function withJitter(pauseMs: number): number {
  return pauseMs * (0.9 + Math.random() * 0.2);
}

/** @throws ClientError BAD_RESPONSE */
export function decodeResponse<R>(codec: Codec<R>, bytes: Uint8Array): R {
  try {
    return codec.decode(bytes);
  } catch (cause) {
    throw localError('BAD_RESPONSE', `the server's answer is no ${codec.typeName}`, cause);
  }
}
