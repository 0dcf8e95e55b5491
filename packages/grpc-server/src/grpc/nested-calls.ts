/**
 * Unary calls that travel within the messages of one streaming call, their carrier. The carrier's handler
 * decides how they are written. To their own handlers, to the observer and to the limits, they are calls like
 * any other, with the carrier's metadata and peer.
 */
import { Status, type StreamCall, type UnaryCall, type UnaryHandler } from '../handler.ts';
import { CallLane } from '../http2/call-lane.ts';
import { Call } from './call.ts';
import type { GrpcRequest } from './request.ts';
import type { StreamCallImpl } from './stream-call.ts';

/** Gets one answer for each call, unless that is cancelled. */
export interface NestedSink {
  /** As `UnaryCall.replyParts`. The parts may be kept only while the carrier's own queue is not empty. */
  reply(id: number, parts: readonly Uint8Array[], bytes: number, onSent: (() => void) | undefined): void;
  fail(id: number, status: Status, message: string): void;
  /** The connection is going away, and no further call will be admitted. */
  onGoaway(): void;
}

export class NestedCalls {
  readonly carrier: StreamCallImpl;
  readonly sink: NestedSink;
  /**
   * Not the connection's: behind a proxy, that would make all its clients wait for one that does not read.
   */
  readonly lane: CallLane;
  /** The calls that await their answer, by id. */
  readonly open = new Map<number, NestedCall>();

  /** @param carrier must come from `createGrpcServer` */
  constructor(carrier: StreamCall, sink: NestedSink) {
    this.carrier = carrier as StreamCallImpl;
    this.sink = sink;
    const { environment, stream } = this.carrier;
    this.lane = new CallLane(environment, environment.limits.connectionQueueBytes);
    this.carrier.onGoaway = () => sink.onGoaway();
    // A client that is still writing would lose the last answers to a reset.
    stream.lingers = true;
  }

  /** Whether the connection is going away. */
  get isGoingAway(): boolean {
    return this.carrier.connection.isGoingAway;
  }

  /**
   * Runs a call, unless one with a stream of its own would now be refused or have to wait.
   * @param request as for `UnaryHandler.handle`
   * @returns whether it was admitted
   */
  start(id: number, path: string, handler: UnaryHandler, request: Uint8Array, timeoutMs: number): boolean {
    const { connection, environment, metadata } = this.carrier;
    const hasRoom = this.lane.isOpen && this.carrier.serverQueuedBytes < environment.limits.serverQueueBytes;
    if (!hasRoom || !connection.admitNestedCall()) return false;
    const head: GrpcRequest = { path, handler, metadata, timeoutMs, encoding: 'identity', replyGzip: false };
    const call = new NestedCall(this, id, head);
    this.open.set(id, call);
    environment.observer?.messageReceived?.(path, request.length);
    handler.handle(request, call);
    return true;
  }

  cancel(id: number): void {
    this.open.get(id)?.onClosed('reset');
  }

  cancelAll(): void {
    for (const call of this.open.values()) call.onClosed('connection');
  }

  /** Counts answers that the sink holds back as unread responses. A negative number releases them. */
  hold(bytes: number): void {
    this.lane.unreadBytes += bytes;
    this.carrier.environment.counters.queuedResponseBytes += bytes;
    if (bytes < 0) this.lane.advance();
  }
}

class NestedCall extends Call implements UnaryCall {
  readonly #calls: NestedCalls;
  readonly #id: number;
  #isAnswered = false;
  #reservedBytes = 0;

  constructor(calls: NestedCalls, id: number, request: GrpcRequest) {
    super(calls.carrier.stream, request, calls.carrier.environment);
    this.#calls = calls;
    this.#id = id;
  }

  override get lane(): CallLane {
    return this.#calls.lane;
  }

  get isBackedUp(): boolean {
    return !this.lane.isOpen;
  }

  override reserve(responseBytes: number): void {
    this.environment.counters.queuedResponseBytes += responseBytes - this.#reservedBytes;
    this.#reservedBytes = responseBytes;
  }

  override defer(start: () => void): void {
    this.lane.defer(this.#id, start);
  }

  reply(response: Uint8Array): void {
    this.replyParts([response]);
  }

  replyParts(parts: readonly Uint8Array[], onSent?: () => void): void {
    if (!this.#claimResponse()) return;
    let bytes = 0;
    for (const part of parts) bytes += part.length;
    this.markEnded(Status.OK);
    this.environment.observer?.messageSent?.(this.path, bytes);
    this.#calls.sink.reply(this.#id, parts, bytes, onSent);
  }

  fail(status: Status, message: string): void {
    if (!this.#claimResponse()) return;
    this.markEnded(status);
    this.#calls.sink.fail(this.#id, status, message);
  }

  protected override sendRefusal(status: Status, message: string): void {
    this.#calls.sink.fail(this.#id, status, message);
  }

  protected dispose(): void {
    this.#calls.open.delete(this.#id);
    this.lane.cancel(this.#id);
    this.environment.counters.abandonedCalls++;
  }

  /** Records that the handler has finished. Returns whether its response should be sent. */
  #claimResponse(): boolean {
    if (this.#isAnswered) return false;
    this.#isAnswered = true;
    this.connection.nestedCallDone();
    if (this.cancelled) this.environment.counters.abandonedCalls--;
    else this.#calls.open.delete(this.#id);
    return !this.cancelled;
  }
}
