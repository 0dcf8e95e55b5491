/**
 * Makes calls and opens streams on a set of endpoints, with tokens, retries and deadlines.
 *
 * Next: `unary-call.ts` has the rules for retries, `dispatcher.ts` the waiting, and `transport.ts` what lies
 * below.
 */
import { type Init, type MethodDescriptor, services, type UnaryMethod } from '@quorate/proto';
import { type ReportEnd, reportStart } from '../base/call-hook.ts';
import { type Clock, systemClock, type Timer } from '../base/clock.ts';
import { asClientError, ClientError, localError } from '../base/errors.ts';
import { type CallOptions, defaults, type Settings } from '../base/options.ts';
import { soon } from '../base/waiting.ts';
import { Dispatcher, Job } from './dispatcher.ts';
import { type Endpoint, Endpoints } from './endpoints.ts';
import { type Token, TokenCache } from './token.ts';
import type { ChannelStream, Transport } from './transport.ts';
import { type CallContext, type CallKind, decodeResponse, UnaryCall, withJitter } from './unary-call.ts';

export { MAX_TIMER_MS } from './dispatcher.ts';
export type { CallKind } from './unary-call.ts';

const { Authenticate } = services['etcdserverpb.Auth'];
/** Several times what checking a password takes, and a fraction of a short lease. */
const SLOW_LOGIN_MS = 1_000;
/** How long disposals wait, all together, for a cluster that does not answer. */
const DISPOSE_MS = 900;

/** Where a stream can be opened. */
export interface Route {
  readonly endpoint: Endpoint;
  readonly token: Token;
}

export interface RpcStream<Q> extends Omit<ChannelStream, 'send'> {
  readonly endpoint: string;
  /** The token that the stream was opened with. */
  readonly token: Token;
  send(request: Init<Q>): void;
}

export interface RpcStreamListener<R> {
  /** What it throws ends the stream. */
  onMessage(response: R): void;
  /** Is called last, but not after `cancel`. `error` is null after the status OK. */
  onEnd(error: ClientError | null): void;
}

export class RpcClient {
  readonly settings: Settings;
  readonly endpoints: Endpoints;
  /** The time of leases, locks and the recipes. */
  readonly clock: Clock;
  /** The time of deadlines and retries, which is that of the transport. */
  readonly callClock: Clock;
  /** The highest revision that a response has named. */
  highestRevision = 0n;
  readonly #tokens: TokenCache;
  readonly #dispatcher: Dispatcher;
  readonly #context: CallContext;
  readonly #closing = new AbortController();
  /** When a disposal last gave up, in epoch ms. */
  #disposalFailedAt = 0;

  constructor(settings: Settings, transport: Transport) {
    this.settings = settings;
    this.callClock = transport.clock ?? systemClock;
    this.clock = settings.clock ?? this.callClock;
    this.endpoints = new Endpoints(settings, transport, this.callClock);
    this.#tokens = new TokenCache(settings.auth, (name, password) => this.#sharedLogin(name, password));
    this.#dispatcher = new Dispatcher(this.endpoints, this.#tokens, settings.callTimeoutMs, this.callClock);
    const dispatcher = this.#dispatcher;
    const tokens = this.#tokens;
    const { endpoints } = this;
    this.#context = {
      dispatcher,
      endpoints,
      tokens,
      requireLeader: settings.requireLeader,
      onResponse: (response) => this.#noteRevision(response),
    };
    // Every open stream listens, so many listeners are no sign of a leak. Only Node warns of them.
    globalThis.process?.getBuiltinModule?.('node:events').setMaxListeners(0, this.closed);
  }

  /** Aborted when the client is closed: ends everything that runs in the background. */
  get closed(): AbortSignal {
    return this.#closing.signal;
  }

  /** Fails open calls with CLOSED and closes the connections. */
  close(): void {
    if (this.closed.aborted) return;
    this.#dispatcher.close();
    this.#closing.abort(localError('CLOSED', 'the client is closed'));
    this.endpoints.close();
  }

  /**
   * Not an `async` function, whose frame would keep the request for as long as the call waits.
   * @param onAttempt is told the endpoint of each attempt
   */
  unary<Q, R>(
    method: UnaryMethod<Q, R>,
    request: Init<Q>,
    kind: CallKind,
    options: CallOptions = {},
    onAttempt?: (endpoint: string) => void,
  ): Promise<R> {
    const { tracer } = this.settings;
    if (tracer === undefined) return this.#call(method, request, kind, options, onAttempt);
    return tracer.span({ kind: 'call', service: method.service, method: method.name }, (traceparent) =>
      this.#call(method, request, kind, options, onAttempt, traceparent),
    );
  }

  #call<Q, R>(
    method: UnaryMethod<Q, R>,
    request: Init<Q>,
    kind: CallKind,
    options: CallOptions,
    onAttempt: ((endpoint: string) => void) | undefined,
    traceparent?: string,
  ): Promise<R> {
    let bytes: Uint8Array;
    try {
      bytes = method.request.encode(request);
    } catch (error) {
      return Promise.reject(error);
    }
    const call = new UnaryCall(this.#context, method as UnaryMethod<unknown, R>, bytes, kind, options);
    call.onAttempt = onAttempt;
    call.traceparent = traceparent;
    const { onCall } = this.settings;
    const result = onCall
      ? reported(call, reportStart(onCall, this.callClock, method, request))
      : call.result();
    try {
      const refusal = this.sizeRefusal(bytes);
      if (refusal) throw refusal;
      this.#dispatcher.add(call);
      this.#dispatcher.submit(call);
    } catch (error) {
      call.abort(asClientError(error));
    }
    return result;
  }

  /** The error for a request that is larger than `maxSendBytes`, or null. */
  sizeRefusal({ length }: Uint8Array): ClientError | null {
    const { maxSendBytes } = this.settings;
    // As in gRPC, -1 means no limit.
    if (length <= maxSendBytes || maxSendBytes === -1) return null;
    const text = `the request is larger than maxSendBytes (${length} vs. ${maxSendBytes})`;
    return new ClientError('MESSAGE_TOO_LARGE', text, { status: 'RESOURCE_EXHAUSTED' });
  }

  /** Fetches a token for the given user. */
  async authenticate(
    name: string,
    password: string,
    options: CallOptions,
    onAttempt?: (endpoint: string) => void,
  ): Promise<string> {
    return (await this.unary(Authenticate, { name, password }, 'read', options, onAttempt)).token;
  }

  /**
   * All calls and renewals wait for a login, and a member that is frozen still counts as connected. So one
   * that takes long is also sent to another endpoint. The first attempt goes on: it may only be slow.
   */
  async #sharedLogin(name: string, password: string): Promise<string> {
    const answered = new AbortController();
    const options = { signal: answered.signal };
    const { promise, resolve, reject } = Promise.withResolvers<string>();
    let timer: Timer | undefined;
    const askAnother = (slow: string): void => {
      if (this.endpoints.after(slow) === undefined) {
        // Another may yet connect.
        if (this.endpoints.count > 1) timer = this.callClock.setTimer(SLOW_LOGIN_MS, () => askAnother(slow));
        return;
      }
      this.endpoints.avoid(slow);
      this.authenticate(name, password, options).then(resolve, (error: unknown) => {
        // If it is only busy, the first may still answer.
        if (error instanceof ClientError && error.retry === 'no') reject(error);
      });
    };
    this.authenticate(name, password, options, (endpoint) => {
      timer?.cancel();
      timer = this.callClock.setTimer(SLOW_LOGIN_MS, () => askAnother(endpoint));
    }).then(resolve, reject);
    try {
      return await promise;
    } finally {
      timer?.cancel();
      answered.abort();
    }
  }

  /** Fetches this client's token unless one is cached. */
  async login(options: CallOptions): Promise<void> {
    if (!this.#tokens.isCached) await this.route(options);
  }

  /**
   * Waits for a connected endpoint and a token.
   * @throws ClientError when there are none within the deadline
   */
  async route(options: CallOptions): Promise<Route> {
    const wait = new Wait<Route>(this.#dispatcher, options, (endpoint, token) => ({ endpoint, token }));
    this.#dispatcher.submit(wait);
    return await wait.result;
  }

  /** It has no time limit unless `options` name one, and the caller acts on their signal. */
  openStream<Q, R>(
    method: MethodDescriptor<Q, R>,
    { endpoint, token }: Route,
    options: CallOptions,
    listener: RpcStreamListener<R>,
  ): RpcStream<Q> {
    const head = {
      token: token.value,
      requireLeader: options.requireLeader ?? this.settings.requireLeader,
      deadline: this.#dispatcher.deadlineOf(options.timeoutMs ?? Number.POSITIVE_INFINITY),
    };
    const reportEnd = this.settings.onCall && reportStart(this.settings.onCall, this.callClock, method);
    let isOpen = true;
    const close = (error: ClientError | null): boolean => {
      if (!isOpen) return false;
      isOpen = false;
      stream.cancel();
      reportEnd?.(error, endpoint.name, 1);
      return true;
    };
    const onEnd = (error: ClientError | null): void => {
      // Whoever sends a stream of requests wants it to last.
      if (error ? error.status === 'UNAVAILABLE' : method.requestStream)
        this.endpoints.onUnavailable(endpoint.name);
      if (close(error)) listener.onEnd(error);
    };
    const stream = endpoint.channel.stream(method, head, {
      onMessage: (bytes) => {
        try {
          const response = decodeResponse(method.response, bytes);
          const mismatch = this.endpoints.checkCluster(endpoint, response, method.path);
          if (mismatch) throw mismatch;
          this.#noteRevision(response);
          listener.onMessage(response);
        } catch (error) {
          onEnd(asClientError(error));
        }
      },
      onEnd,
    });
    let isBroken = false;
    return {
      endpoint: endpoint.name,
      token,
      send(request) {
        try {
          if (isOpen && !isBroken) stream.send(method.request.encode(request));
        } catch (error) {
          // Answers are matched to requests by their order, so the stream cannot go on without this one.
          isBroken = true;
          soon(() => onEnd(asClientError(error)));
        }
      },
      end: () => stream.end(),
      pause: () => stream.pause(),
      resume: () => stream.resume(),
      cancel: () => void close(null),
    };
  }

  /**
   * Drops a stream's token if `error` says that the server rejected it.
   * @returns whether a new stream may succeed
   */
  invalidateToken(error: ClientError, token: Token): boolean {
    return this.#tokens.invalidate(error, token);
  }

  /** Waits for `work` within the limits of a call. The work itself goes on. */
  async waitFor<T>(work: Promise<T>, name: string, signal: AbortSignal | undefined): Promise<T> {
    const wait = new Wait<never>(this.#dispatcher, signal ? { signal } : {});
    try {
      return await Promise.race([work, wait.result]);
    } catch (error) {
      if (error !== wait.timeout) throw error;
      throw localError('DEADLINE_EXCEEDED', `${name} did not finish in time`);
    } finally {
      this.#dispatcher.remove(wait);
    }
  }

  /** Sleeps with jitter. @throws ClientError at the signal, or when the client is closed */
  async pause(signal?: AbortSignal, pauseMs: number = defaults.retryPauseMs): Promise<void> {
    const wait = new Wait<never>(this.#dispatcher, {
      timeoutMs: withJitter(pauseMs),
      ...(signal && { signal }),
    });
    await wait.result.catch((error: unknown) => {
      if (error !== wait.timeout) throw error;
    });
  }

  /**
   * Waits for the clean-up of something that a lease would end anyway. It never fails, and the work goes on.
   * Once a disposal has waited in vain, the following ones do not wait until a server answers again.
   */
  async dispose(work: Promise<unknown>): Promise<void> {
    const isHopeless = this.#disposalFailedAt > this.#dispatcher.answeredAt;
    const { promise, resolve } = Promise.withResolvers<void>();
    const giveUp = (): void => {
      this.#disposalFailedAt = this.callClock.wallMs();
      resolve();
    };
    const timer = this.callClock.setTimer(isHopeless ? 0 : DISPOSE_MS, giveUp);
    await Promise.race([work.catch(() => {}), promise]);
    timer.cancel();
  }

  /** The error for an aborted call: CLOSED if the client was closed, otherwise CANCELLED. */
  abortError(signal: AbortSignal | undefined): ClientError {
    return this.#dispatcher.abortError(signal);
  }

  #noteRevision(response: unknown): void {
    const revision = (response as { header?: { revision: bigint } }).header?.revision;
    if (revision !== undefined && revision > this.highestRevision) this.highestRevision = revision;
  }
}

async function reported<R>(call: UnaryCall<R>, reportEnd: ReportEnd): Promise<R> {
  let failure: ClientError | null = null;
  try {
    return await call.result();
  } catch (error) {
    failure = asClientError(error);
    throw error;
  } finally {
    reportEnd(failure, call.endpoint?.name, call.attempts);
  }
}

/** A wait within the limits of a call. If it is submitted, it ends once there is an endpoint and a token. */
class Wait<T> extends Job {
  readonly needsToken = true;
  readonly isCounted = false;
  readonly result: Promise<T>;
  /** The error that it has ended with, if that was at its deadline. */
  timeout: ClientError | undefined;
  readonly #dispatcher: Dispatcher;
  readonly #settle: PromiseWithResolvers<T>;
  readonly #resultOf: ((endpoint: Endpoint, token: Token) => T) | undefined;

  constructor(
    dispatcher: Dispatcher,
    options: CallOptions,
    resultOf?: (endpoint: Endpoint, token: Token) => T,
  ) {
    super(options);
    this.#dispatcher = dispatcher;
    this.#resultOf = resultOf;
    this.#settle = Promise.withResolvers<T>();
    this.result = this.#settle.promise;
    dispatcher.add(this);
  }

  get isUnderWay(): boolean {
    return this.#resultOf === undefined;
  }

  start(endpoint: Endpoint, token: Token): void {
    this.#dispatcher.remove(this);
    this.#settle.resolve(this.#resultOf!(endpoint, token));
  }

  abort(error: ClientError): void {
    this.#dispatcher.remove(this);
    if (error.code === 'DEADLINE_EXCEEDED') this.timeout = error;
    this.#settle.reject(error);
  }
}
