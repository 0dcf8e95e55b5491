/**
 * Carries the calls of an SDK client in this process straight to a member's handlers, without a socket. They
 * pass the same checks as any other call.
 */
import {
  type CallHead,
  type Channel,
  type ChannelStream,
  type Client,
  type ClientError,
  type ConnectOptions,
  connectWith,
  fromStatus,
  localError,
  type Method,
  type StreamListener as ResponseListener,
  type Transport,
  type UnaryListener,
} from '@quorate/client/core';
import {
  type HandlerTable,
  type Metadata,
  Status,
  type StreamCall,
  type StreamListener,
  type UnaryCall,
} from '@quorate/grpc-server';
import { metadataKeys } from '@quorate/proto';

/** What a stream queues for a client that does not read, before its handler is asked to wait. */
const HIGH_WATER_BYTES = 256 * 1024;

/** The options of `connect` that mean something without a socket. */
export type LocalOptions = Pick<ConnectOptions, 'auth' | 'callTimeoutMs' | 'requireLeader' | 'onCall'>;

export interface LocalHost {
  readonly handlers: HandlerTable;
  /** The clock of the calls' deadlines. */
  monotonicMs(): number;
}

interface LocalClient {
  onStateChange(): void;
  close(): void;
}

/** Like a listening port, it outlives the members that serve at it. */
export class LocalPort {
  /** Its endpoint in a client's errors and connection state. */
  readonly name: string;
  #host: LocalHost | null = null;
  readonly #calls = new Set<LocalCall>();
  readonly #clients = new Set<LocalClient>();

  constructor(name: string) {
    this.name = name;
  }

  /** @param host null makes clients wait or go elsewhere. The calls to the former host are lost. */
  serve(host: LocalHost | null): void {
    if (host === this.#host) return;
    this.#host = host;
    for (const client of this.#clients) client.onStateChange();
    for (const call of this.#calls) call.lose();
  }

  /** Closes every client that uses it. */
  close(): void {
    for (const client of this.#clients) client.close();
    this.serve(null);
  }

  /** @internal */
  channel(client: LocalClient): Channel {
    const port = this;
    this.#clients.add(client);
    return {
      get state() {
        return port.#host === null ? 'failed' : 'connected';
      },
      failure: 'the member does not serve',
      connect() {},
      unary(method, request, head, listener) {
        const call = new LocalUnaryCall(port.#host!, port.#calls, method, head, listener);
        call.start(request);
        return call;
      },
      stream: (method, head, listener) =>
        new LocalStreamCall(this.#host!, this.#calls, method, head, listener).open(),
      close: () => void this.#clients.delete(client),
    };
  }
}

export function connectLocally(ports: readonly LocalPort[], options: LocalOptions = {}): Client {
  const transport: Transport = (endpoint, _settings, onStateChange) =>
    ports.find(({ name }) => name === endpoint)!.channel({ onStateChange, close: () => client.close() });
  const endpoints = ports.map(({ name }) => name);
  const client = connectWith(transport, { ...options, endpoints, followMembers: false });
  return client;
}

abstract class LocalCall {
  readonly path: string;
  readonly metadata: Metadata;
  readonly deadlineMs: number;
  readonly peer = 'local';
  readonly peerCommonName = '';
  cancelled = false;
  /** The handler has given its answer or its status. */
  protected hasEnded = false;
  protected readonly handlers: HandlerTable;
  readonly #open: Set<LocalCall>;
  readonly #cancelListeners: ((reason: 'cancelled') => void)[] = [];

  constructor(host: LocalHost, open: Set<LocalCall>, { path }: Method, head: CallHead) {
    this.path = path;
    this.metadata = metadataOf(head);
    this.deadlineMs = host.monotonicMs() + head.deadline - Date.now();
    this.handlers = host.handlers;
    this.#open = open;
    open.add(this);
  }

  onCancel(listener: (reason: 'cancelled') => void): void {
    if (this.cancelled) listener('cancelled');
    else this.#cancelListeners.push(listener);
  }

  setHeaders(): void {}
  setTrailers(): void {}

  cancel(): void {
    if (this.cancelled) return;
    this.cancelled = true;
    if (this.#open.delete(this)) for (const listener of this.#cancelListeners) listener('cancelled');
  }

  /** The member has gone before it ended the call. */
  lose(): void {
    this.cancel();
    this.onLost(localError('CONNECTION_LOST', 'the member has stopped serving'));
  }

  protected abstract onLost(error: ClientError): void;

  /** @returns false if the call had ended or was cancelled already */
  protected finish(): boolean {
    this.hasEnded = true;
    return this.#open.delete(this);
  }
}

class LocalUnaryCall extends LocalCall implements UnaryCall {
  readonly #listener: UnaryListener;
  #isStarting = true;

  constructor(
    host: LocalHost,
    open: Set<LocalCall>,
    method: Method,
    head: CallHead,
    listener: UnaryListener,
  ) {
    super(host, open, method, head);
    this.#listener = listener;
  }

  start(request: Uint8Array): void {
    const handler = this.handlers.get(this.path);
    if (handler?.kind === 'unary') handler.handle(request, this);
    else this.fail(Status.UNIMPLEMENTED, `unknown method ${this.path}`);
    this.#isStarting = false;
  }

  reply(response: Uint8Array): void {
    this.#answer(() => this.#listener.onResponse(response));
  }

  fail(status: Status, message: string): void {
    this.#answer(() => this.#listener.onError(fromStatus(status, message)));
  }

  protected onLost(error: ClientError): void {
    this.#listener.onError(error);
  }

  #answer(tell: () => void): void {
    if (!this.finish()) return;
    const unlessCancelled = (): void => {
      if (!this.cancelled) tell();
    };
    // An answer at once waits for the event loop, or a loop of such calls would keep the member from running.
    if (this.#isStarting) setImmediate(unlessCancelled);
    else queueMicrotask(unlessCancelled);
  }
}

/** Both directions are queues, which a later turn empties unless their receiver has paused. */
class LocalStreamCall extends LocalCall implements StreamCall {
  queuedBytes = 0;
  readonly #client: ResponseListener;
  #handler: StreamListener | null = null;
  /** Null stands for the client's half-close. */
  readonly #requests: (Uint8Array | null)[] = [];
  readonly #responses: Uint8Array[] = [];
  /** It follows the responses. */
  #status: { readonly error: ClientError | null } | null = null;
  #drained: (() => void) | null = null;
  #isHandlerPaused = false;
  #isClientPaused = false;
  #isScheduled = false;

  constructor(
    host: LocalHost,
    open: Set<LocalCall>,
    method: Method,
    head: CallHead,
    client: ResponseListener,
  ) {
    super(host, open, method, head);
    this.#client = client;
  }

  /** @returns the client's end */
  open(): ChannelStream {
    const handler = this.handlers.get(this.path);
    if (handler?.kind === 'stream') this.#handler = handler.open(this);
    else this.end(Status.UNIMPLEMENTED, `unknown method ${this.path}`);
    const send = (request: Uint8Array | null): void => {
      this.#requests.push(request);
      this.#schedule();
    };
    const setPaused = (isPaused: boolean): void => {
      this.#isClientPaused = isPaused;
      this.#schedule();
    };
    return {
      send,
      end: () => send(null),
      pause: () => setPaused(true),
      resume: () => setPaused(false),
      cancel: () => this.cancel(),
    };
  }

  write(message: Uint8Array): boolean {
    if (this.hasEnded || this.cancelled) return true;
    this.#responses.push(message);
    this.queuedBytes += message.length;
    this.#schedule();
    return this.queuedBytes < HIGH_WATER_BYTES;
  }

  onDrain(listener: () => void): void {
    this.#drained = listener;
    this.#schedule();
  }

  end(status: Status = Status.OK, message = ''): void {
    if (!this.finish()) return;
    this.#status = { error: status === Status.OK ? null : fromStatus(status, message) };
    this.#schedule();
  }

  pause(): void {
    this.#isHandlerPaused = true;
  }

  resume(): void {
    this.#isHandlerPaused = false;
    this.#schedule();
  }

  protected onLost(error: ClientError): void {
    this.#client.onEnd(error);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.#passRequests();
      this.#passResponses();
    });
  }

  #passRequests(): void {
    let passed = 0;
    for (const request of this.#requests) {
      if (this.#isHandlerPaused || this.hasEnded || this.cancelled) break;
      passed++;
      if (request === null) this.#handler!.onHalfClose();
      else this.#handler!.onMessage(request);
    }
    this.#requests.splice(0, passed);
  }

  #passResponses(): void {
    let passed = 0;
    for (const response of this.#responses) {
      if (this.#isClientPaused || this.cancelled) break;
      passed++;
      this.queuedBytes -= response.length;
      this.#client.onMessage(response);
    }
    this.#responses.splice(0, passed);
    if (this.#responses.length > 0 || this.cancelled) return;
    const [status, drained] = [this.#status, this.#drained];
    this.#status = this.#drained = null;
    if (status !== null) this.#client.onEnd(status.error);
    else if (!this.hasEnded) drained?.();
  }
}

function metadataOf({ token, requireLeader }: CallHead): Metadata {
  const fields = new Map<string, string>();
  if (token !== undefined) fields.set(metadataKeys.token, token);
  if (requireLeader) fields.set(metadataKeys.hasLeader, 'true');
  return fields;
}
