/**
 * The transport for Node: gRPC over HTTP/2, carried by grpc-js.
 *
 * Most of what a unary call costs is its HTTP/2 stream. So the calls of a turn are sent at its end, each in
 * the cheapest way that the server is known to have:
 * 1. In a `CallPipeline`, which is opened once calls come often.
 * 2. A get, with the other gets in one transaction (`MergedGets`), if the server lacks that service.
 * 3. On a stream of its own. Lists, large requests and traced calls, which need a header, always go this way.
 */
import { limits, pipeline, RangeRequest, services } from '@quorate/proto';
import { asClientError, type ClientError, connectionFailed, localError } from '../base/errors.ts';
import type { Settings } from '../base/options.ts';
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
import { ChannelCall } from './channel-call.ts';
import { GrpcConnection } from './connection.ts';
import { isMergeable, MergedGets } from './merged-gets.ts';
import { CallPipeline, type PipelineEnd } from './pipeline.ts';

/** Node takes some thousand unsent requests for a flood, and destroys the connection with all its calls. */
const STREAMS_PER_TURN = 128;
/** So many calls without a longer gap are worth a pipeline. A program that makes a few never opens one. */
const BUSY = { calls: 8, gapMs: 100 };
/** How long no other pipeline is opened after one has ended. */
const PAUSE_MS: Readonly<Record<PipelineEnd, number>> = { spent: 0, unavailable: 1_000, unsupported: 60_000 };

const RANGE = services['etcdserverpb.KV'].Range.path;
const PIPELINED = new Map(pipeline.methods.map((path, position) => [path, position]));

export const grpcTransport: Transport = (...args) => new GrpcChannel(...args);

class GrpcChannel implements Channel {
  readonly #connection: GrpcConnection;
  /** The calls to send at the end of this turn, oldest first. */
  #waiting: ChannelCall[] = [];
  readonly #maxReceiveBytes: number;
  /** False if the limits on messages are too low for several calls in one. */
  readonly #sharesMessages: boolean;
  /** Those that take calls or soon will: one for each token and value of `requireLeader`. */
  #pipelines: CallPipeline[] = [];
  #lacksPipeline = false;
  /** No pipeline is opened before, in epoch ms. */
  #pausedUntil = 0;
  /** The latest run of calls that found no pipeline. */
  readonly #run = { calls: 0, lastAt: 0 };
  #maxMergedGets: number = limits.maxTxnOps;
  #isClosed = false;

  constructor(endpoint: string, settings: Settings, onStateChange: () => void) {
    const limitOf = (bytes: number): number => (bytes === -1 ? Number.POSITIVE_INFINITY : bytes);
    this.#maxReceiveBytes = limitOf(settings.maxReceiveBytes);
    this.#sharesMessages =
      Math.min(this.#maxReceiveBytes, limitOf(settings.maxSendBytes)) >= pipeline.maxMessageBytes;
    this.#connection = new GrpcConnection(endpoint, settings, () => {
      // The next connection may reach another server, or a newer one.
      if (this.state !== 'connected') this.#pausedUntil = 0;
      onStateChange();
    });
  }

  get state(): ChannelState {
    return this.#connection.state;
  }

  get failure(): string {
    return this.#connection.failure;
  }

  connect(): void {
    this.#connection.connect();
  }

  unary(method: Method, request: Uint8Array, head: CallHead, listener: UnaryListener): Cancellable {
    const call = new ChannelCall(method, request, head, listener);
    this.#enqueue(call);
    return call;
  }

  stream(method: Method, head: CallHead, listener: StreamListener): ChannelStream {
    return this.#connection.stream(method, head, listener);
  }

  close(): void {
    this.#isClosed = true;
    for (const open of this.#pipelines) open.close('spent');
    this.#connection.close();
  }

  #enqueue(call: ChannelCall): void {
    if (this.#waiting.push(call) === 1) setImmediate(this.#flush);
  }

  readonly #flush = (): void => {
    const calls = this.#waiting;
    this.#waiting = [];
    const now = Date.now();
    const single: ChannelCall[] = [];
    const gets = new Map<string, ChannelCall[]>();
    for (const call of calls) {
      if (call.isOver) continue;
      const isSmall = this.#sharesMessages && call.request.length <= pipeline.maxPayloadBytes;
      const isPlain = isSmall && call.head.traceparent === undefined;
      const method = isPlain ? PIPELINED.get(call.method.path) : undefined;
      const range =
        method !== undefined && call.method.path === RANGE ? RangeRequest.decode(call.request) : undefined;
      const mayShare = method !== undefined && !range?.rangeEnd.length;
      const open = mayShare ? this.#pipelineFor(call.head, now) : undefined;
      if (open) open.add(call, method!, now);
      else if (this.#lacksPipeline && range && isMergeable(range) && !call.goesAlone) {
        const kind = `${range.serializable} ${call.head.requireLeader} ${call.head.token}`;
        gets.getOrInsertComputed(kind, () => []).push(call);
      } else single.push(call);
    }
    for (const open of this.#pipelines) open.flush();
    for (const alike of gets.values()) single.unshift(...this.#merge(alike));
    for (const call of single.splice(STREAMS_PER_TURN)) this.#enqueue(call);
    for (const call of single) this.#sendAlone(call);
  };

  /** The open pipeline for such calls, if there is one. Otherwise it may open one for later calls. */
  #pipelineFor(head: CallHead, now: number): CallPipeline | undefined {
    for (const known of this.#pipelines) {
      if (known.head.token !== head.token || known.head.requireLeader !== head.requireLeader) continue;
      known.isWanted = true;
      if (!known.isOpen) return undefined;
      this.#lacksPipeline = false;
      return known;
    }
    const run = this.#run;
    run.calls = now - run.lastAt > BUSY.gapMs ? 1 : run.calls + 1;
    run.lastAt = now;
    if (run.calls >= BUSY.calls && now >= this.#pausedUntil && !this.#isClosed) this.#openPipeline(head);
    return undefined;
  }

  #openPipeline(head: CallHead): void {
    const onEnd = (end: PipelineEnd): void => {
      this.#pausedUntil = Math.max(this.#pausedUntil, Date.now() + PAUSE_MS[end]);
      this.#lacksPipeline ||= end === 'unsupported';
    };
    try {
      const opened: CallPipeline = new CallPipeline(this.#connection, head, this.#maxReceiveBytes, (end) => {
        this.#pipelines = this.#pipelines.filter((other) => other !== opened);
        onEnd(end);
      });
      this.#pipelines.push(opened);
    } catch {
      // The calls fail for the same reason in `sendAlone`, and report it.
      onEnd('unavailable');
    }
  }

  *#merge(gets: ChannelCall[]): Generator<ChannelCall> {
    while (gets.length > 0) {
      const some = gets.splice(0, this.#maxMergedGets);
      yield some.length === 1 ? some[0]! : new MergedGets(some, this.#sendSingly).call;
    }
  }

  readonly #sendSingly = (gets: readonly ChannelCall[], error: ClientError | null): void => {
    const wereTooMany = error?.code === 'TOO_MANY_OPERATIONS';
    if (wereTooMany) this.#maxMergedGets = Math.min(this.#maxMergedGets, gets.length >> 1);
    for (const get of gets) {
      get.carrier = null;
      get.goesAlone = !wereTooMany;
      this.#enqueue(get);
    }
  };

  #sendAlone(call: ChannelCall): void {
    if (call.isOver) return;
    if (this.#isClosed) {
      call.onError(connectionFailed([{ endpoint: this.#connection.name, reason: 'no longer an endpoint' }]));
      return;
    }
    try {
      call.carrier = this.#connection.unary(call.method, call.request, call.head, call);
    } catch (error) {
      // grpc-js refuses a token with characters that no header can have.
      call.onError(localError('INVALID_ARGUMENT', asClientError(error).message, error));
    }
  }
}
