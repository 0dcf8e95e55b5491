/**
 * Schedules the outgoing data of one connection's streams.
 *
 * A message that fits the windows is framed at once. Otherwise it queues on its stream, and ready streams
 * send about a full frame each (`ready-streams.ts`), so that a large response does not delay small ones.
 * Framing pauses while the socket is blocked or `WRITE_BYTES` of output are pending.
 *
 * Two messages never share a DATA frame. gRPC allows it, but grpc-go never does it, and Erlang's eetcd
 * decodes only one message for each frame.
 *
 * Invariant: the server's `queuedResponseBytes` includes the queued bytes of all streams, and what has been
 * sent of their unfinished messages. A message keeps all its memory until its last byte has gone.
 */
import type { Counters } from '../stats.ts';
import { unpinned } from '../unpinned.ts';
import { SendWindow } from './flow-control.ts';
import { type FrameWriter, MESSAGE_PREFIX_BYTES, writeUint32 } from './frame-writer.ts';
import { ReadyStreams } from './ready-streams.ts';
import type { FieldBlock, Stream, StreamSender } from './stream.ts';
import { canSend } from './stream-state.ts';

/** Output per socket write: enough to keep a socket busy without using much memory. */
const WRITE_BYTES = 256 * 1024;
/** Smaller messages are copied together with their prefix when they queue. */
const SMALL_BYTES = 2048;
/** The most memory that a stream allocates ahead for small messages that have to wait. */
const MAX_SPARE_BYTES = 16 * 1024;

export interface SendQueueHost {
  currentMs(): number;
  /** Requests a flush at the end of the turn. */
  wantFlush(): void;
  /** The stream's last frame has been written. */
  sentEnd(stream: Stream): void;
  /** Writes the trailer section's frames; the connection owns the compression state. */
  writeTrailers(stream: Stream, block: FieldBlock): void;
}

export class SendQueue implements StreamSender {
  readonly window = new SendWindow(65_535);
  queuedBytes = 0;
  /** The socket is applying backpressure. */
  blocked = false;
  /** DATA and HEADERS frames sent so far. Each may prompt a legitimate PING or WINDOW_UPDATE. */
  sentFrames = 0;
  readonly #host: SendQueueHost;
  readonly #writer: FrameWriter;
  readonly #counters: Counters;
  readonly #highWaterBytes: number;
  readonly #ready = new ReadyStreams();
  #gainedBytes = 0;

  constructor(host: SendQueueHost, writer: FrameWriter, counters: Counters, highWaterBytes: number) {
    this.#host = host;
    this.#writer = writer;
    this.#counters = counters;
    this.#highWaterBytes = highWaterBytes;
  }

  /** Whether `bytes` more may be framed on this stream right now. */
  #fits(stream: Stream, bytes: number): boolean {
    return (
      stream.queuedBytes === 0 &&
      bytes <= stream.sendWindow.available &&
      bytes <= this.window.available &&
      !this.blocked &&
      this.#writer.length + bytes <= WRITE_BYTES
    );
  }

  /** @returns false when the caller should pause until the stream's queue is empty */
  message(stream: Stream, compressed: number, message: Uint8Array): boolean {
    const length = MESSAGE_PREFIX_BYTES + message.length;
    if (length <= this.#writer.maxFrameBytes && this.#fits(stream, length)) {
      this.#beginFrame(stream, length);
      this.#writer.messagePrefix(compressed, message.length);
      this.#writer.payload(message, 0, message.length);
      this.#host.wantFlush();
      return true;
    }
    if (message.length < SMALL_BYTES)
      return this.#enqueueSmall(stream, compressed, [message], message.length);
    const prefix = Buffer.allocUnsafe(MESSAGE_PREFIX_BYTES);
    writePrefix(prefix, compressed, message.length);
    this.#enqueue(stream, prefix);
    return this.#enqueue(stream, message);
  }

  /** Like `message`, for a message of `length` bytes in parts. Only small ones that must queue are joined. */
  parts(stream: Stream, parts: readonly Uint8Array[], length: number, onSent?: () => void): boolean {
    const frameBytes = MESSAGE_PREFIX_BYTES + length;
    // A message of several frames must not overtake those that wait for their turn.
    const mayPass = frameBytes <= this.#writer.maxFrameBytes || this.#ready.isEmpty;
    if (mayPass && this.#fits(stream, frameBytes)) {
      this.#frameParts(stream, parts, length);
      this.#gainedBytes += stream.reservedBytes;
      if (onSent !== undefined) this.#writer.afterWrite(onSent);
      this.#host.wantFlush();
      return true;
    }
    // Only the newest is kept. A list of them would grow for as long as the queue is never empty.
    stream.onSent = onSent;
    if (length < SMALL_BYTES) return this.#enqueueSmall(stream, 0, parts, length);
    const prefix = Buffer.allocUnsafe(MESSAGE_PREFIX_BYTES);
    writePrefix(prefix, 0, length);
    let takesMore = this.#enqueue(stream, prefix);
    for (const part of parts) if (part.length > 0) takesMore = this.#enqueue(stream, part);
    return takesMore;
  }

  #frameParts(stream: Stream, parts: readonly Uint8Array[], length: number): void {
    let left = length;
    let room = this.#beginFrame(stream, MESSAGE_PREFIX_BYTES + length) - MESSAGE_PREFIX_BYTES;
    this.#writer.messagePrefix(0, length);
    for (const part of parts) {
      for (let at = 0; at < part.length;) {
        if (room === 0) room = this.#beginFrame(stream, left);
        const take = Math.min(room, part.length - at);
        this.#writer.payload(part, at, at + take);
        at += take;
        room -= take;
        left -= take;
      }
    }
  }

  /** Begins a DATA frame for as many of `bytes` as one can hold, and returns that number. */
  #beginFrame(stream: Stream, bytes: number): number {
    const length = Math.min(bytes, this.#writer.maxFrameBytes);
    this.#writer.dataHeader(stream.id, length, false);
    this.#consumed(stream, length);
    return length;
  }

  /** As `message`, for a body without message framing. */
  bytes(stream: Stream, bytes: Uint8Array): boolean {
    stream.messageLeft += bytes.length;
    return bytes.length === 0 ? true : this.#enqueue(stream, bytes);
  }

  /** The response counts as added now, or a backlog that is fetched bit by bit would not seem to shrink. */
  reserve(stream: Stream, bytes: number): void {
    this.#counters.queuedResponseBytes += bytes - stream.reservedBytes;
    this.#gainedBytes -= bytes;
    stream.reservedBytes = bytes;
  }

  end(stream: Stream, end: 'data' | FieldBlock): void {
    if (stream.sendEnd === 'none') stream.lane.unreadBytes += stream.queuedBytes;
    stream.sendEnd = end;
    if (stream.queuedBytes === 0) this.#writeEnd(stream);
    this.#host.wantFlush();
  }

  /** The stream's window has opened, or the connection's has. */
  windowOpened(stream: Stream): void {
    if (stream.queuedBytes > 0 && stream.sendWindow.available > 0) this.#ready.add(stream);
  }

  /** Sets a finished response aside (see `call-lane.ts`), if its own window has been shut since `sinceMs`. */
  setAsideIfStalled(stream: Stream, sinceMs: number): void {
    if (stream.isAside || stream.sendEnd === 'none' || stream.sendWindow.available > 0) return;
    if (stream.stalledSinceMs === 0 || stream.stalledSinceMs > sinceMs) return;
    stream.isAside = true;
    stream.lane.asideBytes += stream.queuedBytes;
  }

  /** Discards the queued data of a closed stream. */
  drop(stream: Stream): void {
    this.#uncount(stream, stream.queuedBytes);
    this.#counters.queuedResponseBytes -= sentOfMessage(stream);
    stream.queuedBytes = 0;
    stream.queue = [];
    stream.spare = null;
    stream.queueOffset = 0;
    stream.messageLeft = 0;
    stream.onSent = undefined;
    stream.sendEnd = 'none';
    stream.stalledSinceMs = 0;
  }

  /** Frames as much as the windows and one write allow. Drain listeners run here, and may write more. */
  fill(): void {
    while (!this.blocked && this.window.available > 0 && this.#writer.length < WRITE_BYTES) {
      const stream = this.#ready.take();
      if (stream === undefined) break;
      // The stream was closed while in the ready list.
      if (stream.queuedBytes === 0) continue;
      // SETTINGS may have shut its window meanwhile (RFC 9113 §6.9.2).
      if (stream.sendWindow.available > 0) this.#sendTurn(stream);
      if (stream.queuedBytes > 0) this.#schedule(stream);
      else if (stream.sendEnd !== 'none') {
        // END_STREAM may already have gone out with the last frame.
        if (canSend(stream.state)) this.#writeEnd(stream);
      } else if (stream.wantsDrain) {
        stream.wantsDrain = false;
        stream.consumer.onDrained();
      }
    }
  }

  /** How much more has been sent from the queues than added to them, since the last call. */
  takeGainedBytes(): number {
    const bytes = this.#gainedBytes;
    this.#gainedBytes = 0;
    return bytes;
  }

  /** Whether `fill` could make progress now. */
  get hasWork(): boolean {
    return !this.#ready.isEmpty && !this.blocked && this.window.available > 0;
  }

  #enqueueSmall(stream: Stream, compressed: number, parts: readonly Uint8Array[], length: number): boolean {
    const bytes = MESSAGE_PREFIX_BYTES + length;
    const framed = this.#goesSoon(stream, bytes) ? Buffer.allocUnsafe(bytes) : allocateOwn(stream, bytes);
    writePrefix(framed, compressed, length);
    let at = MESSAGE_PREFIX_BYTES;
    for (const part of parts) {
      framed.set(part, at);
      at += part.length;
    }
    if (stream.queuedBytes === 0 && stream.sendWindow.available > 0) this.#ready.add(stream, true);
    return this.#push(stream, framed);
  }

  #enqueue(stream: Stream, bytes: Uint8Array): boolean {
    return this.#push(stream, this.#goesSoon(stream, bytes.length) ? bytes : unpinned(bytes));
  }

  /**
   * Whether `bytes` more would be sent without the peer's help. Otherwise they must not pin shared memory.
   */
  #goesSoon(stream: Stream, bytes: number): boolean {
    return (
      !this.blocked &&
      stream.queuedBytes + bytes <= stream.sendWindow.available &&
      this.queuedBytes + bytes <= this.window.available
    );
  }

  #push(stream: Stream, bytes: Uint8Array): boolean {
    stream.queue.push(bytes);
    stream.queuedBytes += bytes.length;
    this.queuedBytes += bytes.length;
    if (stream.reservedBytes === 0) this.#gainedBytes -= bytes.length;
    this.#counters.queuedResponseBytes += bytes.length;
    this.#schedule(stream);
    this.#host.wantFlush();
    if (stream.queuedBytes < this.#highWaterBytes) return true;
    stream.wantsDrain = true;
    return false;
  }

  /** A stream's turn: one full frame, or about as many bytes in smaller ones. */
  #sendTurn(stream: Stream): void {
    const { queue } = stream;
    const { maxFrameBytes } = this.#writer;
    const allowed = Math.min(stream.queuedBytes, stream.sendWindow.available, this.window.available);
    const sentBefore = sentOfMessage(stream);
    let sent = 0;
    let chunkIndex = 0;
    while (sent < allowed && sent < maxFrameBytes) {
      if (stream.messageLeft === 0)
        stream.messageLeft = stream.messageBytes = prefixedLength(queue[chunkIndex]!);
      const length = Math.min(stream.messageLeft, maxFrameBytes, allowed - sent);
      chunkIndex = this.#sendFrame(stream, chunkIndex, length);
      sent += length;
    }
    // Setting `length` would be a call into V8's runtime.
    if (chunkIndex === queue.length) stream.queue = [];
    else if (chunkIndex > 0) queue.splice(0, chunkIndex);
    stream.stalledSinceMs = 0;
    this.#uncount(stream, sent);
    this.#counters.queuedResponseBytes += sentOfMessage(stream) - sentBefore;
    this.#gainedBytes += sent;
    if (stream.queuedBytes > 0) return;
    stream.spare = null;
    if (stream.onSent !== undefined) {
      this.#writer.afterWrite(stream.onSent);
      stream.onSent = undefined;
    }
    if (stream.sendEnd === 'data') this.#host.sentEnd(stream);
  }

  /** Gathers one frame from as many chunks as it takes. @returns the first chunk with bytes left */
  #sendFrame(stream: Stream, firstChunk: number, length: number): number {
    const isLast = length === stream.queuedBytes && stream.sendEnd === 'data';
    this.#writer.dataHeader(stream.id, length, isLast);
    const queue = stream.queue;
    let left = length;
    let chunkIndex = firstChunk;
    while (left > 0) {
      const chunk = queue[chunkIndex]!;
      const take = Math.min(left, chunk.length - stream.queueOffset);
      this.#writer.payload(chunk, stream.queueOffset, stream.queueOffset + take);
      stream.queueOffset += take;
      left -= take;
      if (stream.queueOffset === chunk.length) {
        chunkIndex++;
        stream.queueOffset = 0;
      }
    }
    stream.queuedBytes -= length;
    stream.messageLeft -= length;
    this.#consumed(stream, length);
    return chunkIndex;
  }

  #writeEnd(stream: Stream): void {
    const end = stream.sendEnd;
    if (end === 'data') {
      this.#writer.dataHeader(stream.id, 0, true);
      this.sentFrames++;
      this.#host.sentEnd(stream);
    } else if (end !== 'none') {
      this.#host.writeTrailers(stream, end);
      this.#host.sentEnd(stream);
    }
  }

  #consumed(stream: Stream, bytes: number): void {
    stream.sendWindow.consume(bytes);
    this.window.consume(bytes);
    this.sentFrames++;
  }

  #uncount(stream: Stream, bytes: number): void {
    if (stream.sendEnd !== 'none') stream.lane.unreadBytes -= bytes;
    if (stream.isAside) stream.lane.asideBytes -= bytes;
    this.queuedBytes -= bytes;
    this.#counters.queuedResponseBytes -= bytes;
  }

  /** A stream with queued bytes is either ready or stalled. */
  #schedule(stream: Stream): void {
    if (stream.sendWindow.available > 0) this.#ready.add(stream);
    else stream.stalledSinceMs ||= this.#host.currentMs();
  }
}

/**
 * Memory that only `stream` uses. A buffer for each small message would cost more than sending it, so a
 * growing queue allocates ahead, at most as much as it holds.
 */
function allocateOwn(stream: Stream, bytes: number): Uint8Array {
  let { spare } = stream;
  if (spare === null || stream.spareOffset + bytes > spare.byteLength) {
    if (stream.queuedBytes === 0) return new Uint8Array(bytes);
    spare = stream.spare = new ArrayBuffer(bytes + Math.min(stream.queuedBytes, MAX_SPARE_BYTES));
    stream.spareOffset = 0;
  }
  stream.spareOffset += bytes;
  return new Uint8Array(spare, stream.spareOffset - bytes, bytes);
}

/** The part that has been sent of a message that has been begun but not finished. */
function sentOfMessage({ messageBytes, messageLeft }: Stream): number {
  return messageBytes === 0 || messageLeft === 0 ? 0 : messageBytes - messageLeft;
}

/** The size of a queued message with its prefix, which is always whole in its first chunk. */
function prefixedLength(chunk: Uint8Array): number {
  return MESSAGE_PREFIX_BYTES + chunk[1]! * 2 ** 24 + ((chunk[2]! << 16) | (chunk[3]! << 8) | chunk[4]!);
}

function writePrefix(out: Uint8Array, compressed: number, length: number): void {
  out[0] = compressed;
  writeUint32(out, 1, length);
}
