/**
 * What the gateway's unary and streaming calls share: metadata, deadline, cancellation and metrics.
 *
 * They implement the same call interfaces as the gRPC transport, so services cannot tell them apart.
 */
import type { IncomingHttpHeaders } from 'node:http';
import {
  type CallContext,
  type CallObserver,
  type Handler,
  type Metadata,
  type ResponseFields,
  Status,
} from '@quorate/grpc-server';
import type { Env, Timer } from '../../env.ts';
import { metadataOf, timeoutOf } from './metadata.ts';

export interface CallOptions {
  readonly path: string;
  readonly kind: Handler['kind'];
  readonly headers: IncomingHttpHeaders;
  readonly peer: string;
  /** The user that the caller's own certificate stands for, if the gateway takes that. */
  readonly user?: string;
  readonly env: Env;
  readonly observer: CallObserver | null;
}

export abstract class GatewayCall implements CallContext {
  readonly path: string;
  readonly metadata: Metadata;
  readonly deadlineMs: number;
  readonly peer: string;
  readonly peerCommonName: string;
  cancelled = false;
  protected readonly observer: CallObserver | null;
  protected readonly env: Env;
  readonly #startedMs: number;
  #listeners: ((reason: 'cancelled' | 'deadline') => void)[] = [];
  #reason: 'cancelled' | 'deadline' = 'cancelled';
  #timer: Timer | null = null;
  #ended = false;

  /** @throws HeaderError */
  constructor(options: CallOptions) {
    const timeoutMs = timeoutOf(options.headers);
    this.path = options.path;
    this.peerCommonName = options.user ?? '';
    // With `Accept`, the metadata would say that the certificate is a proxy's, which stands for nobody.
    this.metadata = metadataOf(options.user ? { ...options.headers, accept: undefined } : options.headers);
    this.peer = options.peer;
    this.observer = options.observer;
    this.env = options.env;
    this.#startedMs = options.env.monotonicMs();
    this.deadlineMs = this.#startedMs + timeoutMs;
    if (Number.isFinite(timeoutMs)) this.#timer = options.env.setTimer(timeoutMs, () => this.expire());
    this.observer?.callStarted?.(this.path, options.kind, this);
  }

  get isEnded(): boolean {
    return this.#ended;
  }

  onCancel(listener: (reason: 'cancelled' | 'deadline') => void): void {
    if (this.cancelled) listener(this.#reason);
    else if (!this.#ended) this.#listeners.push(listener);
  }

  /** The handler's response headers, named as by grpc-gateway: `Grpc-Metadata-NAME`. */
  readonly responseHeaders: Record<string, string> = {};

  setHeaders(fields: ResponseFields): void {
    for (const [name, value] of fields) {
      this.responseHeaders[`Grpc-Metadata-${name}`] =
        typeof value === 'string' ? value : Buffer.from(value).toString('base64');
    }
  }

  /** Dropped: a response with a Content-Length cannot carry trailers. */
  setTrailers(_fields: ResponseFields): void {}

  /** Ends the call if its deadline has passed. Returns whether it is still open. */
  checkDeadline(): boolean {
    if (this.env.monotonicMs() >= this.deadlineMs) this.expire();
    return !this.#ended;
  }

  /** Cancels the call because the client disconnected. */
  abandon(): void {
    this.abort('cancelled', Status.CANCELLED, 'context canceled');
  }

  protected expire(): void {
    this.abort('deadline', Status.DEADLINE_EXCEEDED, 'context deadline exceeded');
  }

  /** Ends the call on the handler's behalf and notifies the handler. */
  protected abort(reason: 'cancelled' | 'deadline', status: Status, message: string): void {
    if (this.#ended) return;
    // Respond first, so that a reply from a cancel listener is ignored.
    this.refuse(status, message);
    this.cancelled = true;
    this.#reason = reason;
    const listeners = this.#listeners;
    this.#listeners = [];
    for (const listener of listeners) listener(reason);
  }

  /** Sends an error unless the call has already ended. */
  protected abstract refuse(status: Status, message: string): void;

  /** Returns false if the call had already ended. */
  protected markEnded(status: Status): boolean {
    if (this.#ended) return false;
    this.#ended = true;
    this.#timer?.cancel();
    this.observer?.callEnded?.(this.path, status, this.env.monotonicMs() - this.#startedMs, this);
    return true;
  }
}
