/**
 * The base of unary and streaming calls: metadata, deadline and cancellation.
 *
 * A call ends when the handler responds, when the transport responds in its place (deadline, invalid
 * request), or when the client goes away. The last two cancel it: the listeners run once, and any later
 * response from the handler is dropped.
 */
import type { Budget } from '@quorate/runtime';
import { type CallContext, type ResponseFields, Status } from '../handler.ts';
import type { FieldPair } from '../hpack/encoder.ts';
import type { CallLane } from '../http2/call-lane.ts';
import type { ReassemblyPool } from '../http2/reassembly-pool.ts';
import type { CloseReason, Stream, StreamHost } from '../http2/stream.ts';
import type { Limits } from '../limits.ts';
import type { CallObserver, GrpcServerOptions, RefusalReason } from '../options.ts';
import type { PeerInfo } from '../peer.ts';
import type { Counters } from '../stats.ts';
import type { DeadlineEntry, DeadlineWheel } from './deadline.ts';
import { GrpcError } from './errors.ts';
import { decompress } from './message.ts';
import { encodeFields, type RequestMetadata } from './metadata.ts';
import type { GrpcRequest } from './request.ts';
import { Block, headWith, trailers, trailersOnly, trailersOnlyWith, trailersWith } from './trailers.ts';

/** A message may inflate to this multiple of its size free of charge. Text and JSON stay well below it. */
const FREE_INFLATION = 32;

/** What the calls of one server share. */
export interface CallEnvironment {
  readonly limits: Limits;
  readonly counters: Counters;
  readonly deadlines: DeadlineWheel;
  readonly reassemblyPool: ReassemblyPool;
  /** Holds the declared sizes of the long requests whose turn it is. */
  readonly uploads: Budget;
  readonly observer: CallObserver | undefined;
  readonly isExpress: GrpcServerOptions['isExpress'];
  refused(reason: RefusalReason, peer: PeerInfo): void;
}

export abstract class Call implements CallContext, DeadlineEntry {
  readonly deadlineMs: number;
  cancelled = false;
  /** When the call began waiting for the rest of a message; Infinity if it is not waiting. */
  waitingSinceMs = Number.POSITIVE_INFINITY;
  wheelNext: DeadlineEntry | undefined = undefined;
  wheelPrevious: DeadlineEntry | undefined = undefined;
  wheelSlot = -1;

  readonly stream: Stream;
  protected readonly request: GrpcRequest;
  readonly environment: CallEnvironment;
  /** Whether the response headers have been sent. */
  protected headSent = false;
  /** Custom response metadata, which is rare. */
  #headFields: FieldPair[] | undefined = undefined;
  #trailerFields: FieldPair[] | undefined = undefined;
  /** The call has ended on the wire: nothing more is sent. */
  protected ended = false;
  #cancelListeners: ((reason: 'cancelled' | 'deadline') => void)[] | undefined = undefined;
  observerData: unknown = null;
  readonly startedMs: number;
  #cancelReason: 'cancelled' | 'deadline' = 'cancelled';

  constructor(stream: Stream, request: GrpcRequest, environment: CallEnvironment) {
    this.stream = stream;
    this.request = request;
    this.environment = environment;
    this.startedMs = stream.connection.nowMs;
    this.deadlineMs = this.startedMs + request.timeoutMs;
    if (request.timeoutMs !== Number.POSITIVE_INFINITY) environment.deadlines.add(this);
    environment.observer?.callStarted?.(request.path, request.handler.kind, this);
  }

  get path(): string {
    return this.request.path;
  }

  get metadata(): RequestMetadata {
    return this.request.metadata;
  }

  get connection(): StreamHost {
    return this.stream.connection;
  }

  /** See `Stream.reserve`. */
  reserve(responseBytes: number): void {
    this.stream.reserve(responseBytes);
  }

  /** The responses of all calls that are queued or reserved. */
  get serverQueuedBytes(): number {
    return this.environment.counters.queuedResponseBytes;
  }

  get lane(): CallLane {
    return this.stream.lane;
  }

  /** Calls `start` once its lane is open, unless the stream has closed by then. */
  defer(start: () => void): void {
    this.stream.lane.defer(this.stream.id, start);
  }

  get peer(): string {
    return this.stream.connection.peer.address;
  }

  get peerCommonName(): string {
    return this.stream.connection.peer.commonName;
  }

  onCancel(listener: (reason: 'cancelled' | 'deadline') => void): void {
    if (this.cancelled) listener(this.#cancelReason);
    else if (!this.ended) {
      this.#cancelListeners ??= [];
      this.#cancelListeners.push(listener);
    }
  }

  setHeaders(fields: ResponseFields): void {
    this.addHeadFields(encodeFields(fields));
  }

  setTrailers(fields: ResponseFields): void {
    this.addTrailerFields(encodeFields(fields));
  }

  addHeadFields(encoded: readonly FieldPair[]): void {
    this.#headFields = [...(this.#headFields ?? []), ...encoded];
  }

  addTrailerFields(encoded: readonly FieldPair[]): void {
    this.#trailerFields = [...(this.#trailerFields ?? []), ...encoded];
  }

  /** The response headers. */
  protected headBlock(): Buffer | number {
    const { replyGzip } = this.request;
    if (this.#headFields !== undefined) return headWith(replyGzip, this.#headFields);
    return replyGzip ? Block.GZIP_HEAD : Block.HEAD;
  }

  /** The trailers, when headers have been sent. */
  protected trailerBlock(status: Status, message: string): Buffer | number {
    return this.#trailerFields === undefined
      ? trailers(status, message)
      : trailersWith(status, message, this.#trailerFields);
  }

  /** A Trailers-Only response, for a call that ends before its first message. */
  protected trailersOnlyBlock(status: Status, message: string): Buffer {
    if (this.#headFields === undefined && this.#trailerFields === undefined)
      return trailersOnly(status, message);
    const fields = [...(this.#headFields ?? []), ...(this.#trailerFields ?? [])];
    return trailersOnlyWith(status, message, fields);
  }

  onDeadline(): void {
    if (!this.ended) this.refuse('deadline', Status.DEADLINE_EXCEEDED, 'context deadline exceeded');
  }

  onMessageTimeout(): void {
    if (!this.ended)
      this.refuse('cancelled', Status.DEADLINE_EXCEEDED, 'grpc: the request message does not arrive');
  }

  /** Implements `StreamConsumer`. */
  onClosed(_reason: CloseReason): void {
    if (!this.ended) this.#cancel('cancelled', Status.CANCELLED);
  }

  /** Responds in the handler's place and cancels the handler. */
  protected refuse(reason: 'cancelled' | 'deadline', status: Status, message: string): void {
    this.#cancel(reason, status);
    this.sendRefusal(status, message);
  }

  protected sendRefusal(status: Status, message: string): void {
    const { stream } = this;
    if (this.headSent) stream.finish(trailers(status, message));
    else stream.sendHead(trailersOnly(status, message), true);
  }

  /** Runs `read`. If it throws a `GrpcError`, fails the call with that status and returns false. */
  protected guarded(read: () => void): boolean {
    try {
      read();
      return true;
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error;
      if (error.limit !== undefined) this.environment.refused(error.limit, this.stream.connection.peer);
      if (!this.ended) this.refuse('cancelled', error.status, error.message);
      return false;
    }
  }

  /** Decompresses the message if necessary. Throws `GrpcError`. */
  protected plain(message: Buffer, compressed: boolean): Buffer {
    if (!compressed) return message;
    if (this.request.encoding === 'identity') {
      throw new GrpcError(Status.INTERNAL, 'grpc: compressed flag set with identity or empty encoding');
    }
    return this.#inflate(message);
  }

  /** Charges the connection for what exceeds `FREE_INFLATION`. Without budget, it stops there. */
  #inflate(message: Buffer): Buffer {
    const { inflation, nowMs } = this.stream.connection;
    const maxBytes = this.environment.limits.maxRequestMessageBytes;
    const freeBytes = Math.min(maxBytes, FREE_INFLATION * message.length);
    const allowedBytes = inflation.hasToken(nowMs) ? maxBytes : freeBytes;
    let plain: Buffer | undefined;
    try {
      plain = decompress(message, allowedBytes);
    } finally {
      // A failure does not tell how far it got.
      inflation.spend(Math.max(0, (plain?.length ?? allowedBytes) - freeBytes));
    }
    if (plain !== undefined) return plain;
    if (allowedBytes < maxBytes) {
      throw new GrpcError(
        Status.RESOURCE_EXHAUSTED,
        'grpc: too many highly compressed messages',
        'inflatedBytes',
      );
    }
    throw new GrpcError(
      Status.RESOURCE_EXHAUSTED,
      `grpc: received message after decompression larger than max ${maxBytes}`,
      'maxRequestMessageBytes',
    );
  }

  /** Marks the call as ended, removes its deadline and notifies the observer. */
  protected markEnded(status: Status): void {
    this.ended = true;
    this.waitingSinceMs = Number.POSITIVE_INFINITY;
    this.environment.deadlines.remove(this);
    const { observer } = this.environment;
    if (observer?.callEnded !== undefined) {
      observer.callEnded(
        this.request.path,
        status,
        this.stream.connection.host.monotonicMs() - this.startedMs,
        this,
      );
    }
    this.#cancelListeners = this.cancelled ? this.#cancelListeners : undefined;
  }

  /** Releases the call's resources. Called once, on cancellation. */
  protected abstract dispose(): void;

  #cancel(reason: 'cancelled' | 'deadline', status: Status): void {
    this.cancelled = true;
    this.#cancelReason = reason;
    this.markEnded(status);
    // Before the listeners, so that an answer from one of them is dropped like any late answer.
    this.dispose();
    const listeners = this.#cancelListeners;
    this.#cancelListeners = undefined;
    if (listeners !== undefined) for (const listener of listeners) listener(reason);
  }
}
