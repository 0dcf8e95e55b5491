/** One client call: sends and receives its messages and reports its status. */
import { isGrpcContentType } from '../grpc/content-type.ts';
import { MessageReader } from '../grpc/message.ts';
import { Status } from '../handler.ts';
import type { HeaderField } from '../hpack/header-field.ts';
import { SendWindow } from '../http2/flow-control.ts';
import { ErrorCode } from '../http2/frame.ts';
import { type FrameWriter, MESSAGE_PREFIX_BYTES } from '../http2/frame-writer.ts';
import type { Counters } from '../stats.ts';
import type { ClientCall, ClientCallListener, ClientOptions } from './contract.ts';
import { decodeStatusMessage, statusOfHttp, statusOfReset, statusOfText } from './status.ts';

/** What a call needs from its connection. */
export interface ClientCallHost {
  readonly options: ClientOptions;
  readonly writer: FrameWriter;
  readonly window: SendWindow;
  readonly counters: Counters;
  readonly maxHeldBytes: number;
  readonly socketBytes: number;
  flush(): void;
  forget(streamId: number): void;
}

interface Waiting {
  /** The prefix, then the message. */
  readonly parts: readonly Uint8Array[];
  /** The next byte to send is at `offset` in `parts[index]`. */
  index: number;
  offset: number;
  leftBytes: number;
}

/** The stream id of a call that was refused before anything was sent. */
export const NO_STREAM = 0;

export class ClientCallImpl implements ClientCall {
  /** The stream's send window. */
  readonly window: SendWindow;
  readonly #connection: ClientCallHost;
  readonly #streamId: number;
  readonly #listener: ClientCallListener;
  readonly #reader: MessageReader;
  #waiting: Waiting[] = [];
  #queuedBytes = 0;
  #uncreditedBytes = 0;
  #hasHead = false;
  /** The caller has written its last message. */
  #writeClosed = false;
  /** Whether END_STREAM was sent and received. RST_STREAM sets both. */
  #sentEnd = false;
  #receivedEnd = false;
  #ended = false;

  constructor(
    connection: ClientCallHost,
    streamId: number,
    listener: ClientCallListener,
    windowBytes: number,
  ) {
    this.#connection = connection;
    this.#streamId = streamId;
    this.#listener = listener;
    this.window = new SendWindow(windowBytes);
    const { options, maxHeldBytes, counters } = connection;
    this.#reader = new MessageReader(options.maxMessageBytes, maxHeldBytes, counters);
  }

  // ── Sending ──────────────────────────────────────────────────────────────────────────────────────────────

  write(message: Uint8Array): void {
    this.writeParts([message]);
  }

  writeParts(parts: readonly Uint8Array[]): void {
    if (this.#ended || this.#writeClosed) return;
    this.#queue(parts);
    this.#connection.flush();
  }

  /** Queues the only message of a unary call, without flushing. */
  writeLast(message: Uint8Array): void {
    this.#writeClosed = true;
    this.#queue([message]);
  }

  end(): void {
    if (this.#ended || this.#writeClosed) return;
    this.#writeClosed = true;
    // If messages are queued, the last one will carry END_STREAM.
    if (this.#waiting.length > 0 || this.#streamId === NO_STREAM) return;
    this.#sentEnd = true;
    this.#connection.writer.dataHeader(this.#streamId, 0, true);
    this.#connection.flush();
  }

  cancel(): void {
    if (this.#ended) return;
    this.#release();
    if (this.#streamId === NO_STREAM) return;
    this.#connection.forget(this.#streamId);
    this.#connection.writer.rstStream(this.#streamId, ErrorCode.CANCEL);
    this.#connection.flush();
  }

  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  get unsentBytes(): number {
    return this.#queuedBytes + this.#connection.socketBytes;
  }

  /** Called when a window has opened or the socket has drained. */
  resumeSending(): void {
    if (this.#ended) return;
    this.#pump();
    this.#listener.onRoom?.();
  }

  #queue(parts: readonly Uint8Array[]): void {
    let length = 0;
    for (const part of parts) length += part.length;
    const leftBytes = MESSAGE_PREFIX_BYTES + length;
    this.#waiting.push({ parts: [prefixOf(length), ...parts], index: 0, offset: 0, leftBytes });
    this.#queuedBytes += leftBytes;
    this.#pump();
  }

  /** Sends what the windows allow, a frame at a time. */
  #pump(): void {
    const { writer, window } = this.#connection;
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      const left = first.leftBytes;
      const length = Math.min(left, writer.maxFrameBytes, window.available, this.window.available);
      if (length <= 0) return;
      window.consume(length);
      this.window.consume(length);
      this.#queuedBytes -= length;
      if (length === left) this.#waiting.shift();
      this.#sentEnd = this.#writeClosed && this.#waiting.length === 0;
      writer.dataHeader(this.#streamId, length, this.#sentEnd);
      writePayload(writer, first, length);
    }
  }

  // ── Receiving ────────────────────────────────────────────────────────────────────────────────────────────

  /** @throws GrpcError for messages that are too long */
  onData(bytes: Buffer, start: number, end: number, isLast: boolean): void {
    this.#receivedEnd = isLast;
    if (!this.#hasHead) {
      this.finish(Status.INTERNAL, 'the server sent a message before its headers');
      return;
    }
    this.#reader.feed(bytes, start, end);
    for (let message = this.#reader.next(); message !== undefined; message = this.#reader.next()) {
      if (this.#reader.compressed) {
        this.finish(Status.INTERNAL, 'a compressed message was not asked for');
        return;
      }
      this.#listener.onMessage(message);
      if (this.#ended) return;
    }
    this.#reader.keep();
    if (isLast) this.finish(Status.INTERNAL, 'the server ended the call without a status');
  }

  replenishWindow(bytes: number, windowBytes: number): void {
    if (this.#ended) return;
    this.#uncreditedBytes += bytes;
    if (this.#uncreditedBytes * 2 < windowBytes) return;
    this.#connection.writer.windowUpdate(this.#streamId, this.#uncreditedBytes);
    this.#uncreditedBytes = 0;
  }

  onHead(fields: readonly HeaderField[], isLast: boolean): void {
    const value = (name: string): string => fields.find((field) => field.name === name)?.value ?? '';
    const status = value('grpc-status');
    this.#receivedEnd = isLast;
    if (!this.#hasHead) {
      const http = value(':status');
      // Skip informational responses, unless they end the stream.
      if (http.startsWith('1') && !isLast) return;
      this.#hasHead = true;
      if (!isGrpcContentType(value('content-type')) || (http !== '200' && status === '')) {
        this.finish(statusOfHttp(http), `the server answered HTTP status ${http.slice(0, 8)}, not gRPC`);
        return;
      }
    } else if (!isLast) {
      this.finish(Status.INTERNAL, 'the server sent headers twice');
      return;
    }
    if (!isLast) return;
    const told = statusOfText(status);
    if (status === '') this.finish(Status.UNKNOWN, 'the server ended the call without a status');
    else if (told === Status.OK && this.#reader.held > 0)
      this.finish(Status.INTERNAL, 'the server ended the call within a message');
    else this.finish(told, decodeStatusMessage(value('grpc-message')));
  }

  /** Handles RST_STREAM. */
  reset(code: number): void {
    this.#sentEnd = true;
    this.#receivedEnd = true;
    this.finish(statusOfReset(code), `the server reset the call (${code})`);
  }

  /** Fails the call because the connection ended or the call never started. */
  lost(message: string): void {
    if (this.#ended) return;
    this.#release();
    this.#listener.onEnd(Status.UNAVAILABLE, message);
  }

  /** Ends the call with a status that the response determines. */
  finish(status: Status, message: string): void {
    if (this.#ended) return;
    this.#release();
    this.#connection.forget(this.#streamId);
    // Until both halves are closed, the server counts the stream and holds its unsent data.
    if (!this.#sentEnd || !this.#receivedEnd)
      this.#connection.writer.rstStream(this.#streamId, ErrorCode.CANCEL);
    this.#connection.flush();
    this.#listener.onEnd(status, message);
  }

  #release(): void {
    this.#ended = true;
    this.#waiting = [];
    this.#queuedBytes = 0;
    this.#reader.release();
  }
}

function prefixOf(length: number): Buffer {
  const prefix = Buffer.allocUnsafe(MESSAGE_PREFIX_BYTES);
  prefix[0] = 0;
  prefix.writeUInt32BE(length, 1);
  return prefix;
}

/** Writes the next `length` bytes of a message. */
function writePayload(writer: FrameWriter, message: Waiting, length: number): void {
  message.leftBytes -= length;
  for (let left = length; left > 0;) {
    const part = message.parts[message.index]!;
    const end = Math.min(part.length, message.offset + left);
    writer.payload(part, message.offset, end);
    left -= end - message.offset;
    message.offset = end < part.length ? end : 0;
    if (end === part.length) message.index++;
  }
}
