/**
 * A unary call. A request that fits in one frame, as nearly all do, reaches the handler without a copy.
 *
 *     receiving ──(whole request)──▶ running ──(reply, fail)──▶ answered
 *         │                             └──(cancel)──▶ abandoned ──(reply, fail)──▶ answered
 *         └──(cancel)──▶ answered
 */
import type { Reservation } from '@quorate/runtime';
import { Status, type UnaryCall, type UnaryHandler } from '../handler.ts';
import { MESSAGE_PREFIX_BYTES } from '../http2/frame-writer.ts';
import type { Stream, StreamConsumer } from '../http2/stream.ts';
import { Call, type CallEnvironment } from './call.ts';
import { GrpcError } from './errors.ts';
import { compress, MessageReader } from './message.ts';
import type { GrpcRequest } from './request.ts';

type Phase = 'receiving' | 'running' | 'abandoned' | 'answered';

/** The parts of a shorter response are joined, so that it goes out in one frame. */
const PARTS_FROM_BYTES = 8 * 1024;
/**
 * A proxy may end a request with an empty frame. That needs no window, but nghttp2 does not send it without
 * one.
 */
const END_WINDOW_BYTES = 1;

/** An upload that has gained so much is not stalled. A trickle must not keep its turn for minutes. */
const PROGRESS_BYTES = 64 * 1024;
/**
 * A slow disk must hold uploads back, or they would pile up behind it. A call that waits for ever must not.
 */
const HANDLER_GRACE_MS = 10_000;
const GO_ON_WITHOUT_TURN = (): void => {};

/** The connections of a Unix socket have no addresses of their own, so those that upload get numbers. */
const owners = new WeakMap<object, string>();
let ownerCount = 0;

export class UnaryCallImpl extends Call implements UnaryCall, StreamConsumer {
  readonly #handler: UnaryHandler;
  #phase: Phase = 'receiving';
  #reader: MessageReader | undefined = undefined;
  /** The turn of a request that is longer than the stream's window. It lasts until its handler has ended. */
  #upload: Reservation | undefined = undefined;

  constructor(handler: UnaryHandler, stream: Stream, request: GrpcRequest, environment: CallEnvironment) {
    super(stream, request, environment);
    this.#handler = handler;
    this.waitingSinceMs = stream.connection.nowMs;
  }

  // ── The request ──────────────────────────────────────────────────────────────────────────────────────────

  onData(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.#phase !== 'receiving') return;
    const isWhole = endStream && this.#reader === undefined && this.#isWhole(bytes, start, end);
    if (isWhole && this.lane.isOpen) this.#run(bytes.subarray(start + MESSAGE_PREFIX_BYTES, end));
    else this.guarded(() => this.#reassemble(bytes, start, end, endStream));
  }

  /** Whether the bytes are exactly one uncompressed message within the size limit. */
  #isWhole(bytes: Buffer, start: number, end: number): boolean {
    const length = end - start - MESSAGE_PREFIX_BYTES;
    return (
      length >= 0 &&
      bytes[start] === 0 &&
      bytes.readUInt32BE(start + 1) === length &&
      length <= this.environment.limits.maxRequestMessageBytes
    );
  }

  #reassemble(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    const { limits, counters, reassemblyPool } = this.environment;
    this.#reader ??= new MessageReader(
      limits.maxRequestMessageBytes,
      limits.maxHeldRequestBytes,
      counters,
      reassemblyPool,
    );
    const reader = this.#reader;
    reader.feed(bytes, start, end);
    if (this.#upload?.bytes && reader.held % PROGRESS_BYTES < end - start) this.#renewTurn(this.#upload, 0);
    // statuscodes.md: "Request cardinality violation (method requires exactly one request but client sent
    // some other number of requests)" is UNIMPLEMENTED.
    if (reader.needed < 0)
      throw new GrpcError(Status.UNIMPLEMENTED, 'a unary call has more than one request message');
    if (!endStream) {
      reader.check();
      // This comes first, because it bounds the buffer.
      this.#askForRest(reader);
      reader.keep();
      return;
    }
    if (reader.held === 0) throw new GrpcError(Status.UNIMPLEMENTED, 'a unary call has no request message');
    if (!this.lane.isOpen && this.#isExpress(reader)) this.stream.lane = this.connection.expressLane;
    if (this.lane.isOpen) {
      this.#runFrom(reader);
      return;
    }
    // The client has too many unread responses. Its request counts as held, and can still time out.
    reader.check();
    reader.keep();
    this.defer(() => this.guarded(() => this.#runFrom(reader)));
  }

  #isExpress(reader: MessageReader): boolean {
    const request = reader.peekPlain();
    return request !== undefined && this.environment.isExpress?.(this.path, request) === true;
  }

  /**
   * Requests that are longer than a stream's window take turns. The others stay with their clients, held back
   * by flow control, so that a burst neither fills the memory nor has to be refused.
   */
  #askForRest(reader: MessageReader): void {
    const { streamWindowBytes } = this.environment.limits;
    const { held, needed } = reader;
    const isLong = needed > 0 && held + needed > streamWindowBytes;
    if (isLong && this.#upload === undefined) {
      reader.expectedBytes = streamWindowBytes;
      if (this.#askForTurn(reader)) return;
    }
    const isWaiting = held + needed > reader.expectedBytes;
    // The window of a request that is in line stays as it is.
    if (!isWaiting || this.#upload === undefined)
      this.stream.replenishWindow(held, isWaiting ? 0 : needed + END_WINDOW_BYTES);
  }

  /** Returns whether the request has its turn, or a place in line. */
  #askForTurn(reader: MessageReader): boolean {
    const { uploads, limits } = this.environment;
    const peer = owners.getOrInsertComputed(this.connection, () => `${++ownerCount}`);
    const upload = uploads.open(peer);
    const granted = (): void => {
      upload.stalled(GO_ON_WITHOUT_TURN);
      reader.expectedBytes = Number.POSITIVE_INFINITY;
      this.stream.replenishWindow(reader.held, reader.needed + END_WINDOW_BYTES);
    };
    if (upload.resizeOrWait(reader.held + reader.needed, { peer, granted })) granted();
    // A place in line costs half a window, so that nobody fills it with mere claims.
    else if (2 * reader.held < limits.streamWindowBytes) {
      upload.release();
      return false;
    }
    this.#upload = upload;
    return true;
  }

  #renewTurn(upload: Reservation, graceMs: number): void {
    upload.progressed();
    upload.stalled(GO_ON_WITHOUT_TURN, graceMs);
  }

  /** The request takes no more memory, here or in the handler. */
  #markAnswered(): void {
    this.#phase = 'answered';
    this.#upload?.release();
  }

  #runFrom(reader: MessageReader): void {
    const { memory } = reader;
    const message = reader.next();
    if (message === undefined) throw new GrpcError(Status.INTERNAL, 'unexpected EOF');
    if (this.#upload !== undefined) {
      // It counts again even if it has lost its turn on the way.
      if (this.#upload.bytes === 0) this.#upload.resize(message.length);
      this.#renewTurn(this.#upload, HANDLER_GRACE_MS);
    }
    this.#run(this.plain(message, reader.compressed));
    if (memory !== null) this.environment.reassemblyPool.release(memory);
  }

  #run(message: Buffer): void {
    this.waitingSinceMs = Number.POSITIVE_INFINITY;
    this.environment.observer?.messageReceived?.(this.request.path, message.length);
    this.#phase = 'running';
    this.#handler.handle(message, this);
  }

  // ── The response ─────────────────────────────────────────────────────────────────────────────────────────

  get isBackedUp(): boolean {
    return !this.lane.isOpen;
  }

  reply(response: Uint8Array): void {
    if (!this.#claimResponse()) return;
    const { stream, request, environment } = this;
    this.markEnded(Status.OK);
    environment.observer?.messageSent?.(request.path, response.length);
    const compressed = request.replyGzip ? compress(response) : undefined;
    stream.sendHead(this.headBlock(), false);
    stream.sendMessage(compressed === undefined ? 0 : 1, compressed ?? response);
    stream.finish(this.trailerBlock(Status.OK, ''));
    stream.release();
  }

  replyParts(parts: readonly Uint8Array[], onSent?: () => void): void {
    const { stream, request, environment } = this;
    let length = 0;
    for (const part of parts) length += part.length;
    if (request.replyGzip || length < PARTS_FROM_BYTES) {
      this.reply(Buffer.concat(parts, length));
      onSent?.();
      return;
    }
    if (!this.#claimResponse()) return;
    this.markEnded(Status.OK);
    environment.observer?.messageSent?.(request.path, length);
    stream.sendHead(this.headBlock(), false);
    stream.sendParts(parts, length, onSent);
    stream.finish(this.trailerBlock(Status.OK, ''));
    stream.release();
  }

  fail(status: Status, message: string): void {
    if (!this.#claimResponse()) return;
    this.markEnded(status);
    this.stream.sendHead(this.trailersOnlyBlock(status, message), true);
    this.stream.release();
  }

  /** Records that the handler has finished. Returns whether its response should be sent. */
  #claimResponse(): boolean {
    const phase = this.#phase;
    if (phase === 'receiving' || phase === 'answered') return false;
    this.#markAnswered();
    if (phase === 'running') return true;
    this.environment.counters.abandonedCalls--;
    this.stream.release();
    return false;
  }

  onDrained(): void {}

  protected dispose(): void {
    this.#reader?.release();
    if (this.#phase === 'running') {
      this.#phase = 'abandoned';
      this.environment.counters.abandonedCalls++;
    } else if (this.#phase === 'receiving') {
      this.#markAnswered();
      this.stream.release();
    }
  }
}
