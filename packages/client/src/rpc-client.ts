/**
 * Sends calls to a set of endpoints and handles load balancing, tokens, retries and deadlines.
 *
 * Rules, as in etcd's Go client:
 * - Calls go round robin over the endpoints that are connected.
 * - A read is retried on another endpoint whenever one is unavailable, up to 100 times, with 25 ms between
 *   rounds.
 * - A write is retried only if no server has taken it: no connection could be made, or it has no stream ids
 *   left.
 * - A call whose token is rejected is repeated with a new one. This is safe for writes too, because the
 *   server checks the token before it changes anything.
 * - A login that takes long is also sent to another endpoint, since all calls and renewals wait for it.
 * - A call or stream that a learner rejects is retried if there are other endpoints.
 * - Everything ends at the call's deadline.
 */
import { setMaxListeners } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type ClientDuplexStream, type ClientReadableStream, Metadata, status } from '@grpc/grpc-js';
import {
  type BidiStreamingMethod,
  type Codec,
  type Init,
  metadataKeys,
  type ServerStreamingMethod,
  services,
  type UnaryMethod,
} from '@quorate/proto';
import { batchWriter } from './batch-writer.ts';
import { cancelCall } from './cancel-call.ts';
import { Endpoint } from './endpoint.ts';
import { ClientError, connectionFailed, fromFailedCall, isOutOfStreams, localError } from './errors.ts';
import { type CallOptions, defaults, type Settings } from './options.ts';
import { type Token, TokenCache } from './token.ts';

/** Only a `read` may be retried when the outcome of an attempt is unknown. */
export type CallKind = 'read' | 'write';

const NO_TOKEN: Token = { value: undefined };
/** Node fires longer timers immediately. */
export const MAX_TIMER_MS = 2 ** 31 - 1;
/** Node takes some thousand unsent requests for a flood, and destroys the connection with all its calls. */
const STARTS_PER_TURN = 128;
/** How long an endpoint that a stream has left is used only if no other is connected. */
const AVOID_MS = 10_000;
/** Several times what checking a password takes, and a fraction of a short lease. */
const SLOW_LOGIN_MS = 1_000;
/** About 30 years. grpc-js cannot express a timeout that is much longer. */
const MAX_TIMEOUT_MS = 1e12;

export class RpcClient {
  readonly settings: Settings;
  private readonly endpoints: readonly Endpoint[];
  private readonly tokens: TokenCache;
  private readonly closing = new AbortController();
  /** Ends the open calls. Not listeners of `closed`, whose list is searched for each new one. */
  private readonly onClose = new Set<() => void>();
  /** Wakes the calls that wait for a connection. */
  private readonly onConnected = new Set<() => void>();
  /** One at most, since all followers fall silent when their leader does. */
  private avoided = { name: '', untilMs: 0 };
  private connecting = false;
  private next = 0;
  private starts = 0;
  private startTurn = Promise.resolve();

  constructor(settings: Settings) {
    this.settings = settings;
    this.endpoints = settings.endpoints.map((name) => new Endpoint(name, settings));
    this.tokens = new TokenCache(settings.auth, (name, password) => this.sharedLogin(name, password));
    // Every open stream listens, so many listeners are no sign of a leak.
    setMaxListeners(0, this.closed);
  }

  /** Aborted when the client is closed: ends everything that runs in the background. */
  get closed(): AbortSignal {
    return this.closing.signal;
  }

  /** Fails open calls with CLOSED and closes the connections. */
  close(): void {
    if (this.closing.signal.aborted) return;
    this.closing.abort(localError('CLOSED', 'the client is closed'));
    for (const end of this.onClose) end();
    for (const endpoint of this.endpoints) endpoint.close();
  }

  unary<Q, R>(
    method: UnaryMethod<Q, R>,
    request: Init<Q>,
    kind: CallKind,
    options: CallOptions = {},
  ): Promise<R> {
    return this.callWithRetries(method, request, kind, options, true);
  }

  /** Fetches a token for the given user. The request carries no token itself, since that may have expired. */
  async authenticate(
    name: string,
    password: string,
    options: CallOptions,
    onAttempt?: (endpoint: string) => void,
  ): Promise<string> {
    const { Authenticate } = services['etcdserverpb.Auth'];
    const request = { name, password };
    return (await this.callWithRetries(Authenticate, request, 'read', options, false, onAttempt)).token;
  }

  /** A member that is frozen still counts as connected. The first attempt goes on: it may only be slow. */
  private async sharedLogin(name: string, password: string): Promise<string> {
    const answered = new AbortController();
    const options = { signal: answered.signal };
    const { promise, resolve, reject } = Promise.withResolvers<string>();
    let timer: NodeJS.Timeout | undefined;
    const askAnother = (slow: string): void => {
      if (this.endpointAfter(slow) === undefined) {
        // Another may yet connect.
        if (this.endpoints.length > 1) timer = setTimeout(askAnother, SLOW_LOGIN_MS, slow);
        return;
      }
      this.avoid(slow);
      this.authenticate(name, password, options).then(resolve, (error: unknown) => {
        // If it is only busy, the first may still answer.
        if (error instanceof ClientError && error.retry === 'no') reject(error);
      });
    };
    this.authenticate(name, password, options, (endpoint) => {
      clearTimeout(timer);
      timer = setTimeout(askAnother, SLOW_LOGIN_MS, endpoint);
    }).then(resolve, reject);
    try {
      return await promise;
    } finally {
      clearTimeout(timer);
      answered.abort();
    }
  }

  /** Fetches this client's token unless one is cached. */
  async login(options: CallOptions): Promise<void> {
    if (this.tokens.isCached) return;
    const deadline = this.deadline(options);
    // Connecting first reports why a server is unreachable, instead of just a timeout.
    await this.pickEndpoint(deadline, options.signal);
    await this.token(deadline, options.signal);
  }

  /**
   * Opens a stream on the `chosen` endpoint, or else on any that is connected.
   * @throws ClientError when none can be reached within the deadline
   * @internal
   */
  async openBidi<Q, R>(
    method: BidiStreamingMethod<Q, R>,
    options: CallOptions,
    chosen?: Endpoint,
  ): Promise<BidiCall<Q, R>> {
    const deadline = this.deadline(options);
    const endpoint = chosen ?? (await this.pickEndpoint(deadline, options.signal));
    const token = await this.token(deadline, options.signal);
    const metadata = this.metadata(options, token);
    this.throwIfAborted(options.signal);
    const call = endpoint.channel.makeBidiStreamRequest(
      method.path,
      (bytes: Buffer) => bytes,
      (bytes: Buffer) => bytes,
      metadata,
    );
    // Cancelling emits an error, also when the caller no longer wants the stream and never listens to it.
    call.on('error', () => {});
    const write = batchWriter(call, this.settings.maxSendBytes);
    return {
      call,
      send(request) {
        try {
          write(toBuffer(method.request.encode(request)));
        } catch (cause) {
          // Answers are matched to requests by their order, so the stream cannot go on without this one.
          call.destroy(
            Object.assign(new Error('a request was not sent', { cause }), {
              code: status.INTERNAL,
              details: String(cause),
            }),
          );
        }
      },
      decode: (bytes) => decodeResponse(method.response, bytes),
      endpoint: endpoint.name,
      token,
    };
  }

  /** Opens a stream of answers to one request; its messages are decoded by `decode`. */
  async openServerStream<Q, R>(
    method: ServerStreamingMethod<Q, R>,
    request: Init<Q>,
    options: CallOptions,
  ): Promise<ServerStreamCall<R>> {
    const openDeadline = this.deadline(options);
    const endpoint = await this.pickEndpoint(openDeadline, options.signal);
    const token = await this.token(openDeadline, options.signal);
    const metadata = this.metadata(options, token);
    this.throwIfAborted(options.signal);
    const deadline = this.deadline({ timeoutMs: options.timeoutMs ?? Number.POSITIVE_INFINITY });
    const call = endpoint.channel.makeServerStreamRequest(
      method.path,
      (message: Init<Q>) => toBuffer(method.request.encode(message)),
      (bytes: Buffer) => bytes,
      request,
      metadata,
      deadline === Number.POSITIVE_INFINITY ? {} : { deadline },
    );
    return {
      call,
      deadline,
      decode: (bytes) => decodeResponse(method.response, bytes),
      endpoint: endpoint.name,
      token,
    };
  }

  /**
   * Drops a stream's token if `error` says that the server rejected it.
   * @returns whether a new stream may succeed
   */
  invalidateToken(error: ClientError, token: Token): boolean {
    return this.tokens.invalidate(error, token);
  }

  /** @internal The next connected endpoint after the one named, if there is another. */
  endpointAfter(name: string): Endpoint | undefined {
    const at = this.endpoints.findIndex((endpoint) => endpoint.name === name);
    const others = this.endpointsFrom(at).slice(1);
    return others.find((endpoint) => endpoint.isReady());
  }

  /** @internal Why no endpoint is connected; undefined if one is. */
  outage(): ClientError | undefined {
    const failures = [];
    for (const endpoint of this.endpoints) {
      const reason = endpoint.currentFailure();
      if (reason === null) return undefined;
      failures.push({ endpoint: endpoint.name, reason });
    }
    return connectionFailed(failures);
  }

  /** @internal Sends the next calls, such as the login for a new stream, to other endpoints. */
  avoid(name: string): void {
    this.avoided = { name, untilMs: performance.now() + AVOID_MS };
  }

  /** @internal Call it when a call or stream on that endpoint has failed. */
  onFailure(error: ClientError, name: string): void {
    // grpc-js would keep the connection, and fail every further call on it.
    if (isOutOfStreams(error))
      for (const endpoint of this.endpoints) if (endpoint.name === name) endpoint.disconnect();
    // An endpoint that has failed may be worse than the one that is avoided.
    if (error.status === 'UNAVAILABLE' && name !== this.avoided.name) this.avoided.untilMs = 0;
  }

  /** @internal Whether `error` is a learner's refusal and there are other endpoints. It is then avoided. */
  leavesLearner(error: ClientError, name: string): boolean {
    if (error.code !== 'NOT_SUPPORTED_FOR_LEARNER' || this.endpoints.length === 1) return false;
    this.avoid(name);
    return true;
  }

  private endpointsFrom(turn: number): Endpoint[] {
    return this.endpoints.map((_, i) => this.endpoints[(turn + i) % this.endpoints.length]!);
  }

  private async callWithRetries<Q, R>(
    method: UnaryMethod<Q, R>,
    request: Init<Q>,
    kind: CallKind,
    options: CallOptions,
    withToken: boolean,
    onAttempt?: (endpoint: string) => void,
  ): Promise<R> {
    const deadline = this.deadline(options);
    const bytes = toBuffer(method.request.encode(request));
    let renewals = 0;
    for (let attempt = 1; ; attempt++) {
      const endpoint = await this.pickEndpoint(deadline, options.signal);
      const token = withToken ? await this.token(deadline, options.signal) : NO_TOKEN;
      await this.turnToStart();
      const metadata = this.metadata(options, token);
      this.throwIfAborted(options.signal);
      onAttempt?.(endpoint.name);
      try {
        return await this.callOnce(endpoint, method, bytes, metadata, deadline, options.signal);
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        this.onFailure(error, endpoint.name);
        if (withToken && this.tokens.invalidate(error, token) && renewals++ < defaults.tokenRenewals)
          continue;
        if (attempt >= defaults.readAttempts || !this.shouldRetry(error, kind)) throw error;
      }
      if (attempt % this.endpoints.length === 0) await this.pause(deadline, options.signal);
    }
  }

  /** Spreads a burst of calls over turns, in their order, so that the sockets are served in between. */
  private turnToStart(): Promise<void> {
    if (++this.starts % STARTS_PER_TURN === 0) this.startTurn = this.startTurn.then(() => nextTurn());
    return this.startTurn;
  }

  /** @internal Whether a call that got no answer but `error` may be sent again. */
  shouldRetry(error: ClientError, kind: CallKind): boolean {
    if (error.code === 'MEMBER_JOINING' || error.code === 'CONNECTION_FAILED' || isOutOfStreams(error))
      return true;
    if (error.code === 'NOT_SUPPORTED_FOR_LEARNER') return this.endpoints.length > 1;
    return kind === 'read' && error.status === 'UNAVAILABLE';
  }

  /** Picks a connected endpoint round robin. If there is none, waits for the first one until the deadline. */
  private async pickEndpoint(deadline: number, signal: AbortSignal | undefined): Promise<Endpoint> {
    for (;;) {
      this.throwIfAborted(signal);
      const order = this.endpointsFrom(this.next++);
      const avoided = performance.now() < this.avoided.untilMs ? this.avoided.name : null;
      const ready =
        order.find((endpoint) => endpoint.name !== avoided && endpoint.isReady()) ??
        order.find((endpoint) => endpoint.isReady());
      if (ready) return ready;
      await this.waitForConnection(deadline, signal);
      if (Date.now() >= deadline) {
        throw connectionFailed(
          await Promise.all(
            order.map(async (endpoint) => ({
              endpoint: endpoint.name,
              reason: await endpoint.failureReason(),
            })),
          ),
        );
      }
    }
  }

  /** Resolves when an endpoint has connected, or at the deadline. */
  private async waitForConnection(deadline: number, signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, delayUntil(deadline));
    this.onConnected.add(resolve);
    // It fails only when the client is closed, which ends the waiting calls too.
    if (!this.connecting) this.connect().catch(() => {});
    try {
      await this.unlessAborted(promise, signal);
    } finally {
      clearTimeout(timer);
      this.onConnected.delete(resolve);
    }
  }

  /**
   * One loop for all waiting calls. In an outage they pile up, and a loop for each would take a whole core.
   */
  private async connect(): Promise<void> {
    this.connecting = true;
    while (this.onConnected.size > 0) {
      if (await firstReady(this.endpoints, Date.now() + this.settings.connectTimeoutMs)) break;
      await this.pause(Number.POSITIVE_INFINITY);
    }
    this.connecting = false;
    for (const wake of this.onConnected) wake();
  }

  private callOnce<Q, R>(
    endpoint: Endpoint,
    method: UnaryMethod<Q, R>,
    bytes: Buffer,
    metadata: Metadata,
    deadline: number,
    signal: AbortSignal | undefined,
  ): Promise<R> {
    return new Promise((resolve, reject) => {
      const done = (settle: () => void): void => {
        signal?.removeEventListener('abort', abort);
        this.onClose.delete(abort);
        settle();
      };
      const abort = (): void => {
        cancelCall(call);
        done(() => reject(this.abortError(signal)));
      };
      const call = endpoint.channel.makeUnaryRequest(
        method.path,
        (message: Buffer) => message,
        (message: Buffer) => message,
        bytes,
        metadata,
        deadline === Number.POSITIVE_INFINITY ? {} : { deadline },
        (error, response) => {
          if (error) {
            done(() => reject(fromFailedCall(error, { call, endpoint: endpoint.name, deadline })));
            return;
          }
          done(() => {
            try {
              resolve(decodeResponse(method.response, response ?? Buffer.alloc(0)));
            } catch (cause) {
              reject(cause);
            }
          });
        },
      );
      signal?.addEventListener('abort', abort, { once: true });
      this.onClose.add(abort);
    });
  }

  /** A login is shared between calls, so a call that gives up stops waiting for it but does not cancel it. */
  private async token(deadline: number, signal: AbortSignal | undefined): Promise<Token> {
    this.throwIfAborted(signal);
    const token = this.tokens.get();
    return token instanceof Promise ? this.waitFor(token, 'the login', signal, deadline) : token;
  }

  /** Waits for `work` within the limits of a call. The work itself goes on. */
  async waitFor<T>(
    work: Promise<T>,
    name: string,
    signal: AbortSignal | undefined,
    deadline: number = this.deadline({}),
  ): Promise<T> {
    const timeout = Promise.withResolvers<never>();
    const timer = setTimeout(
      () => timeout.reject(localError('DEADLINE_EXCEEDED', `${name} did not finish in time`)),
      delayUntil(deadline),
    );
    try {
      return await this.unlessAborted(Promise.race([work, timeout.promise]), signal);
    } finally {
      clearTimeout(timer);
    }
  }

  private metadata(options: CallOptions, token: Token): Metadata {
    const metadata = new Metadata();
    if (options.requireLeader ?? this.settings.requireLeader) metadata.set(metadataKeys.hasLeader, 'true');
    if (token.value !== undefined) metadata.set(metadataKeys.token, token.value);
    return metadata;
  }

  private deadline(options: CallOptions): number {
    const timeoutMs = options.timeoutMs ?? this.settings.callTimeoutMs;
    if (Number.isNaN(timeoutMs)) throw localError('INVALID_ARGUMENT', 'timeoutMs is not a number');
    return timeoutMs > MAX_TIMEOUT_MS ? Number.POSITIVE_INFINITY : Date.now() + timeoutMs;
  }

  /** Sleeps with 10 % jitter, so that many clients do not retry at the same moment. */
  async pause(
    deadline: number,
    signal?: AbortSignal,
    pauseMs: number = defaults.retryPauseMs,
  ): Promise<void> {
    const wait = Math.max(0, Math.min(pauseMs * (0.9 + Math.random() * 0.2), deadline - Date.now()));
    let timer: NodeJS.Timeout | undefined;
    const timeUp = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, wait);
    });
    try {
      await this.unlessAborted(timeUp, signal);
    } finally {
      clearTimeout(timer);
    }
  }

  private async unlessAborted<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    this.throwIfAborted(signal);
    let end = (): void => {};
    const ended = new Promise<never>((_resolve, reject) => {
      end = () => reject(this.abortError(signal));
      signal?.addEventListener('abort', end, { once: true });
      this.onClose.add(end);
    });
    try {
      return await Promise.race([work, ended]);
    } finally {
      signal?.removeEventListener('abort', end);
      this.onClose.delete(end);
    }
  }

  private throwIfAborted(signal: AbortSignal | undefined): void {
    if (signal?.aborted || this.closed.aborted) throw this.abortError(signal);
  }

  /** The error for an aborted call: CLOSED if the client was closed, otherwise CANCELLED. */
  abortError(signal: AbortSignal | undefined): ClientError {
    if (this.closed.aborted) return localError('CLOSED', 'the client is closed');
    return localError('CANCELLED', 'the call was cancelled', signal?.reason);
  }
}

export interface BidiCall<Q, R> {
  /** @internal */
  readonly call: ClientDuplexStream<Buffer, Buffer>;
  readonly send: (request: Init<Q>) => void;
  readonly decode: (bytes: Buffer) => R;
  readonly endpoint: string;
  /** The token that the stream was opened with. */
  readonly token: Token;
}

export interface ServerStreamCall<R> {
  /** @internal */
  readonly call: ClientReadableStream<Buffer>;
  /** In epoch ms. */
  readonly deadline: number;
  readonly decode: (bytes: Buffer) => R;
  readonly endpoint: string;
  readonly token: Token;
}

/** The endpoint that connects first, or null when every attempt failed. */
async function firstReady(endpoints: readonly Endpoint[], attemptEnd: number): Promise<Endpoint | null> {
  const attempts = endpoints.map(async (endpoint) => {
    if (await endpoint.ready(attemptEnd)) return endpoint;
    throw new Error('not connected');
  });
  return Promise.any(attempts).catch(() => null);
}

function delayUntil(deadline: number): number {
  return Math.max(0, Math.min(deadline - Date.now(), MAX_TIMER_MS));
}

/** The bytes as grpc-js wants them, without a copy. */
function toBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

function decodeResponse<R>(codec: Codec<R>, bytes: Buffer): R {
  try {
    return codec.decode(bytes);
  } catch (cause) {
    throw localError('BAD_RESPONSE', `the server's answer is no ${codec.typeName}`, cause);
  }
}
