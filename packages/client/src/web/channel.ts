/**
 * The transport for browsers and workers: JSON over `fetch` and WebSockets, to the gateway of a member.
 *
 * A page cannot see connections. So an endpoint counts as connected from an answer to `GET /version` until
 * a request to it fails. The same request stands in for pings while streams are open.
 */
import { GrpcStatus, services } from '@quorate/proto';
import { asClientError, type ClientError, connectionFailed, fromStatus, localError } from '../base/errors.ts';
import type { Settings } from '../base/options.ts';
import { parseAddress } from '../rpc/address.ts';
import type {
  CallHead,
  Cancellable,
  Channel,
  ChannelState,
  ChannelStream,
  Method,
  StreamListener,
  Transport,
  UnaryListener,
} from '../rpc/transport.ts';
import { type GatewayMethod, gatewayMethod, httpError, requestText, responseBytes } from './messages.ts';
import { FetchStream, type GatewayStream, SocketStream, type StreamHost } from './streams.ts';

/** The pause after a failed attempt to connect doubles between these. */
const BACKOFF_MS = { first: 100, last: 2_000 };

const WATCH = services['etcdserverpb.Watch'].Watch.path;

/**
 * etcd's gateway puts "Bearer" before the token of a WebSocket, and these releases take that for a part of
 * it.
 */
function refusesBearer(version: string): boolean {
  const [, minor, patch] = (/^3\.(\d+)\.(\d+)/.exec(version) ?? []).map(Number);
  return minor! < 5 || (minor === 5 && patch! < 32) || (minor === 6 && patch! < 13);
}

export const gatewayTransport: Transport = (...args) => new GatewayChannel(...args);

class GatewayChannel implements Channel {
  state: ChannelState = 'idle';
  failure = '';
  readonly #endpoint: string;
  readonly #settings: Settings;
  readonly #onStateChange: () => void;
  /** Without a slash at its end. */
  readonly #baseUrl: string;
  readonly #streams = new Set<GatewayStream>();
  readonly #closing = new AbortController();
  /** On the clock of `performance.now()`; Infinity during an attempt. */
  #nextAttemptMs = 0;
  #backoffMs = BACKOFF_MS.first;
  /** From the last answer to `GET /version`. */
  #version = '';
  #pings: ReturnType<typeof setInterval> | undefined;

  constructor(endpoint: string, settings: Settings, onStateChange: () => void) {
    const { kind, place, secure } = parseAddress(endpoint, settings.tls !== undefined);
    if (kind !== 'tcp') throw new TypeError(`a browser cannot connect to ${endpoint}`);
    if (Object.values(settings.tls ?? {}).some((value) => value !== undefined))
      throw new TypeError('a browser chooses certificates itself, so `tls` must be empty');
    this.#endpoint = endpoint;
    this.#settings = settings;
    this.#onStateChange = onStateChange;
    // A proxy may serve the gateway under a path.
    const path = endpoint.slice(endpoint.indexOf(place) + place.length).match(/^\/.*/)?.[0] ?? '';
    this.#baseUrl = `${secure ? 'https' : 'http'}://${place}${path.replace(/\/$/, '')}`;
  }

  connect(): void {
    if (this.state === 'connected' || this.#closing.signal.aborted || performance.now() < this.#nextAttemptMs)
      return;
    this.#nextAttemptMs = Number.POSITIVE_INFINITY;
    if (this.state === 'idle') this.#setState('connecting');
    void this.#probe(this.#settings.connectTimeoutMs).then((failure) => {
      this.failure = failure ?? '';
      this.#backoffMs = failure === null ? BACKOFF_MS.first : Math.min(2 * this.#backoffMs, BACKOFF_MS.last);
      this.#nextAttemptMs = performance.now() + this.#backoffMs;
      this.#setState(failure === null ? 'connected' : 'failed');
    });
  }

  unary({ path }: Method, request: Uint8Array, head: CallHead, listener: UnaryListener): Cancellable {
    const aborter = new AbortController();
    const { signal } = aborter;
    this.#call(this.#methodOf(path), request, head, signal).then(
      (response) => signal.aborted || listener.onResponse(response),
      (error: unknown) => signal.aborted || listener.onError(asClientError(error)),
    );
    return { cancel: () => aborter.abort() };
  }

  stream({ path }: Method, head: CallHead, listener: StreamListener): ChannelStream {
    const method = this.#methodOf(path);
    if (path === WATCH && head.token !== undefined && refusesBearer(this.#version)) {
      const cause = `etcd ${this.#version} takes no token from a browser's WebSocket`;
      throw fromStatus(
        GrpcStatus.UNIMPLEMENTED,
        `${cause}: a watch with authentication needs 3.5.32, 3.6.13 or later`,
      );
    }
    const host: StreamHost = {
      post: (body, signal) => this.#post(method, body, head, signal),
      // A page cannot set the headers of a WebSocket.
      openSocket: () =>
        new WebSocket(
          this.#urlOf(method, head).replace(/^http/, 'ws'),
          head.token === undefined ? [] : ['Bearer', head.token],
        ),
      onNetworkError: (cause, wasSent) => this.#onNetworkError(cause, wasSent),
    };
    const stream = new (method.requestStream ? SocketStream : FetchStream)(method, host, listener);
    this.#streams.add(stream);
    this.#pings ??= setInterval(() => void this.#ping(), this.#settings.keepaliveTimeMs);
    stream.signal.addEventListener('abort', () => {
      this.#streams.delete(stream);
      if (this.#streams.size > 0) return;
      clearInterval(this.#pings);
      this.#pings = undefined;
    });
    return stream;
  }

  close(): void {
    this.#closing.abort();
    queueMicrotask(() => this.#endStreams(localError('CONNECTION_LOST', 'the endpoint is no longer used')));
  }

  #methodOf(path: string): GatewayMethod {
    const method = gatewayMethod(path);
    if (method === undefined)
      throw fromStatus(GrpcStatus.UNIMPLEMENTED, `the gateway has no route for ${path}`);
    return method;
  }

  async #call(
    method: GatewayMethod,
    request: Uint8Array,
    head: CallHead,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const body = requestText(method, request);
    let response: Response;
    let text: string;
    try {
      response = await this.#post(method, body, head, signal);
      text = await response.text();
    } catch (cause) {
      throw signal.aborted ? cause : this.#onNetworkError(cause, true);
    }
    if (!response.ok) throw httpError(response.status, text);
    return responseBytes(method, text);
  }

  #post(method: GatewayMethod, body: string, head: CallHead, signal: AbortSignal): Promise<Response> {
    const headers = { 'content-type': 'application/json', ...(head.token && { authorization: head.token }) };
    return fetch(this.#urlOf(method, head), { method: 'POST', headers, body, signal, redirect: 'error' });
  }

  /** etcd ignores the query. Its header for this is not among those that other origins may send. */
  #urlOf({ route }: GatewayMethod, { requireLeader }: CallHead): string {
    return `${this.#baseUrl}${route}${requireLeader ? '?hasleader=true' : ''}`;
  }

  /** @returns why the endpoint does not answer, or null */
  async #probe(timeoutMs: number): Promise<string | null> {
    const signal = AbortSignal.any([this.#closing.signal, AbortSignal.timeout(timeoutMs)]);
    try {
      const response = await fetch(`${this.#baseUrl}/version`, { signal, cache: 'no-store' });
      const text = await response.text();
      this.#version = /"etcdserver":"([^"]*)"/.exec(text)?.[1] ?? '';
      return response.ok ? null : httpError(response.status, text).message;
    } catch (error) {
      if (signal.aborted) return 'no answer in time';
      // A browser does not tell a page which of the two it is.
      return `${asClientError(error).message}: the server is unreachable, or its --cors does not name this page`;
    }
  }

  async #ping(): Promise<void> {
    const failure = await this.#probe(this.#settings.keepaliveTimeoutMs);
    if (failure !== null) this.#endStreams(this.#onNetworkError(new Error(failure), true));
  }

  #endStreams(error: ClientError): void {
    for (const stream of [...this.#streams]) stream.finish(error);
  }

  #onNetworkError(cause: unknown, wasSent: boolean): ClientError {
    if (this.state === 'connected') this.#setState('idle');
    const reason = asClientError(cause).message;
    return wasSent
      ? localError('CONNECTION_LOST', reason, cause)
      : connectionFailed([{ endpoint: this.#endpoint, reason }]);
  }

  #setState(state: ChannelState): void {
    if (this.state === state) return;
    this.state = state;
    queueMicrotask(this.#onStateChange);
  }
}
