/**
 * A client, server or bidirectional streaming call.
 *
 * While the handler is paused, request bytes are buffered and the stream's window is not replenished, so the
 * client has to wait. `write` returns false to signal backpressure in the other direction.
 */
import { Status, type StreamCall, type StreamHandler, type StreamListener } from '../handler.ts';
import type { Stream, StreamConsumer } from '../http2/stream.ts';
import { Call, type CallEnvironment } from './call.ts';
import { GrpcError } from './errors.ts';
import { compress, MessageReader } from './message.ts';
import type { GrpcRequest } from './request.ts';

export class StreamCallImpl extends Call implements StreamCall, StreamConsumer {
  /** Implements `StreamConsumer`, for `NestedCalls`. */
  onGoaway: (() => void) | undefined = undefined;
  readonly #listener: StreamListener;
  readonly #reader: MessageReader;
  #paused = false;
  /** Guards against reentrant delivery when a handler calls `resume`. */
  #delivering = false;
  #halfClosed = false;
  #halfCloseDelivered = false;
  #drainListener: (() => void) | undefined = undefined;

  constructor(handler: StreamHandler, stream: Stream, request: GrpcRequest, environment: CallEnvironment) {
    super(stream, request, environment);
    const { limits, counters } = environment;
    this.#reader = new MessageReader(limits.maxRequestMessageBytes, limits.maxHeldRequestBytes, counters);
    this.#listener = handler.open(this);
  }

  // ── The request ──────────────────────────────────────────────────────────────────────────────────────────

  onData(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    if (this.ended) return;
    this.#halfClosed = endStream;
    this.guarded(() => {
      this.#reader.feed(bytes, start, end);
      this.#deliver();
      this.#reader.keep();
    });
    this.#afterDelivery();
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    if (this.#delivering || this.ended) return;
    this.guarded(() => this.#deliver());
    this.#afterDelivery();
  }

  #deliver(): void {
    this.#delivering = true;
    try {
      while (!this.#paused && !this.ended) {
        const message = this.#reader.next();
        if (message === undefined) break;
        this.waitingSinceMs = Number.POSITIVE_INFINITY;
        const { compressed, owned } = this.#reader;
        let plain = this.plain(message, compressed);
        // The handler may keep the bytes, so copy them unless they fill most of a reassembly buffer.
        if (!compressed && !(owned && plain.length * 2 > plain.buffer.byteLength)) plain = Buffer.from(plain);
        this.environment.observer?.messageReceived?.(this.request.path, plain.length);
        this.#listener.onMessage(plain);
      }
      if (!this.#halfClosed || this.#paused || this.ended || this.#halfCloseDelivered) return;
      if (this.#reader.held > 0) throw new GrpcError(Status.INTERNAL, 'unexpected EOF');
      this.#halfCloseDelivered = true;
      this.#listener.onHalfClose();
    } finally {
      this.#delivering = false;
    }
  }

  /** Replenishes the window, and starts or stops the timeout for an incomplete message. */
  #afterDelivery(): void {
    if (this.ended) {
      this.#reader.release();
      return;
    }
    const { held, needed } = this.#reader;
    const isIncomplete = held > 0 && !this.#paused;
    this.stream.replenishWindow(held, this.#paused ? 0 : needed);
    if (!isIncomplete) this.waitingSinceMs = Number.POSITIVE_INFINITY;
    else if (this.waitingSinceMs === Number.POSITIVE_INFINITY)
      this.waitingSinceMs = this.stream.connection.nowMs;
  }

  // ── The response ─────────────────────────────────────────────────────────────────────────────────────────

  write(message: Uint8Array): boolean {
    if (this.ended) return true;
    this.#sendHead();
    this.environment.observer?.messageSent?.(this.request.path, message.length);
    const compressed = this.request.replyGzip ? compress(message) : undefined;
    return this.stream.sendMessage(compressed === undefined ? 0 : 1, compressed ?? message);
  }

  writeParts(parts: readonly Uint8Array[], onSent?: () => void): boolean {
    if (this.ended) return true;
    if (this.request.replyGzip) return this.write(Buffer.concat(parts));
    this.#sendHead();
    let length = 0;
    for (const part of parts) length += part.length;
    this.environment.observer?.messageSent?.(this.request.path, length);
    return this.stream.sendParts(parts, length, onSent);
  }

  #sendHead(): void {
    if (this.headSent) return;
    this.headSent = true;
    this.stream.sendHead(this.headBlock(), false);
  }

  get queuedBytes(): number {
    return this.stream.queuedBytes;
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  onDrained(): void {
    const listener = this.#drainListener;
    this.#drainListener = undefined;
    if (!this.ended) listener?.();
  }

  end(status: Status = Status.OK, message = ''): void {
    if (this.ended) return;
    this.markEnded(status);
    if (!this.#delivering) this.#reader.release();
    if (status === Status.OK) this.#sendHead();
    if (this.headSent) this.stream.finish(this.trailerBlock(status, message));
    else this.stream.sendHead(this.trailersOnlyBlock(status, message), true);
    this.stream.release();
  }

  protected dispose(): void {
    if (!this.#delivering) this.#reader.release();
    this.stream.release();
  }
}
