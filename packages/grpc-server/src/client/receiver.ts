/**
 * Validates and dispatches the server's frames (RFC 9113). For simplicity, every violation ends the
 * connection, even where the RFC allows a stream error.
 */
import { GrpcError } from '../grpc/errors.ts';
import { Status } from '../handler.ts';
import { HpackDecoder } from '../hpack/decoder.ts';
import { ConnectionError } from '../http2/errors.ts';
import { MAX_WINDOW_BYTES, type SendWindow } from '../http2/flow-control.ts';
import { ErrorCode, Flag, FrameType } from '../http2/frame.ts';
import type { FrameSink } from '../http2/frame-reader.ts';
import type { FrameWriter } from '../http2/frame-writer.ts';
import { HeaderBlock } from '../http2/header-block.ts';
import { applySettings, type PeerSettings } from '../http2/settings.ts';
import type { ClientCallImpl } from './call.ts';
import { CALL_WINDOW_BYTES, CONNECTION_WINDOW_BYTES, MAX_HEADER_BYTES } from './limits.ts';

const MAX_CONTINUATIONS = 4;

/** What the receiver needs from its connection. */
export interface ClientReceiverHost {
  readonly writer: FrameWriter;
  readonly window: SendWindow;
  readonly settings: PeerSettings;
  readonly calls: ReadonlyMap<number, ClientCallImpl>;
  readonly nextStreamId: number;
  readonly closed: boolean;
  countAck(): void;
  resumeAll(): void;
  drain(lastStreamId: number, reason: string): void;
  destroy(error: Error): void;
}

export class ClientReceiver implements FrameSink {
  readonly #connection: ClientReceiverHost;
  readonly #decoder = new HpackDecoder({ maxTableBytes: 4_096, maxListBytes: MAX_HEADER_BYTES });
  readonly #block = new HeaderBlock(MAX_HEADER_BYTES, MAX_CONTINUATIONS);
  #uncreditedBytes = 0;

  constructor(connection: ClientReceiverHost) {
    this.#connection = connection;
  }

  get closed(): boolean {
    return this.#connection.closed;
  }

  onFrame(type: number, flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    if (this.#block.streamId !== 0 && (type !== FrameType.CONTINUATION || streamId !== this.#block.streamId))
      throw protocolError('a header block is interrupted');
    switch (type) {
      case FrameType.DATA:
        this.#onData(flags, streamId, bytes, start, end);
        return;
      case FrameType.HEADERS:
        this.#onHeaders(flags, streamId, bytes, start, end);
        return;
      case FrameType.CONTINUATION:
        this.#onContinuation(flags, bytes, start, end);
        return;
      case FrameType.RST_STREAM:
        this.#checkLength('RST_STREAM', end - start, 4);
        this.#checkStream('RST_STREAM', streamId);
        this.#connection.calls.get(streamId)?.reset(bytes.readUInt32BE(start));
        return;
      case FrameType.SETTINGS:
        this.#onSettings(flags, streamId, bytes, start, end);
        return;
      case FrameType.PING:
        this.#checkLength('PING', end - start, 8);
        if (streamId !== 0) throw protocolError('PING is on a stream');
        if ((flags & Flag.ACK) !== 0) return;
        this.#connection.writer.ping(bytes.subarray(start, end), true);
        this.#connection.countAck();
        return;
      case FrameType.GOAWAY:
        this.#onGoaway(streamId, bytes, start, end);
        return;
      case FrameType.WINDOW_UPDATE:
        this.#onWindowUpdate(streamId, bytes, start, end);
        return;
      case FrameType.PUSH_PROMISE:
        throw protocolError('PUSH_PROMISE was not allowed');
      default:
      // §5.5: unknown types are ignored; so is PRIORITY.
    }
  }

  #onData(flags: number, streamId: number, bytes: Buffer, frameStart: number, end: number): void {
    this.#checkStream('DATA', streamId);
    const [start, to] = withoutPadding(flags, bytes, frameStart, end);
    this.#uncreditedBytes += end - frameStart;
    if (this.#uncreditedBytes * 2 >= CONNECTION_WINDOW_BYTES) {
      this.#connection.writer.windowUpdate(0, this.#uncreditedBytes);
      this.#uncreditedBytes = 0;
    }
    const call = this.#connection.calls.get(streamId);
    if (call === undefined) return;
    const isLast = (flags & Flag.END_STREAM) !== 0;
    try {
      call.onData(bytes, start, to, isLast);
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error;
      call.finish(error.status, error.message);
      return;
    }
    if (!isLast) call.replenishWindow(end - frameStart, CALL_WINDOW_BYTES);
  }

  #onHeaders(flags: number, streamId: number, bytes: Buffer, frameStart: number, end: number): void {
    this.#checkStream('HEADERS', streamId);
    let [start, to] = withoutPadding(flags, bytes, frameStart, end);
    if ((flags & Flag.PRIORITY) !== 0) start += 5;
    if (start > to) throw protocolError('HEADERS are too short');
    const isLast = (flags & Flag.END_STREAM) !== 0;
    if ((flags & Flag.END_HEADERS) !== 0) this.#head(streamId, bytes, start, to, isLast);
    else this.#block.begin(streamId, isLast, false, bytes, start, to);
  }

  #onContinuation(flags: number, bytes: Buffer, start: number, end: number): void {
    const block = this.#block;
    if (block.streamId === 0) throw protocolError('CONTINUATION continues nothing');
    if (!block.append(bytes, start, end))
      throw protocolError('a header block is too long', ErrorCode.ENHANCE_YOUR_CALM);
    if ((flags & Flag.END_HEADERS) === 0) return;
    const { streamId, endStream } = block;
    const whole = block.take();
    this.#head(streamId, whole, 0, whole.length, endStream);
  }

  #head(streamId: number, bytes: Buffer, start: number, end: number, isLast: boolean): void {
    // Decode even if the call has ended, to keep the dynamic table in sync.
    const fields = this.#decoder.decode(bytes, start, end);
    const call = this.#connection.calls.get(streamId);
    if (this.#decoder.listBytes <= MAX_HEADER_BYTES) call?.onHead(fields, isLast);
    else call?.finish(Status.RESOURCE_EXHAUSTED, 'the header list of the answer is too long');
  }

  #onSettings(flags: number, streamId: number, bytes: Buffer, start: number, end: number): void {
    if (streamId !== 0) throw protocolError('SETTINGS is on a stream');
    if ((flags & Flag.ACK) !== 0) {
      this.#checkLength('an acknowledgement of SETTINGS', end - start, 0);
      return;
    }
    const { settings, writer, calls } = this.#connection;
    const before = settings.initialWindowBytes;
    applySettings(settings, bytes, start, end);
    writer.maxFrameBytes = settings.maxFrameBytes;
    writer.settingsAck();
    this.#connection.countAck();
    const change = settings.initialWindowBytes - before;
    if (change === 0) return;
    for (const call of calls.values()) {
      if (!call.window.increase(change)) throw overflow('INITIAL_WINDOW_SIZE');
    }
    this.#connection.resumeAll();
  }

  #onGoaway(streamId: number, bytes: Buffer, start: number, end: number): void {
    if (streamId !== 0) throw protocolError('GOAWAY is on a stream');
    if (end - start < 8) throw protocolError('GOAWAY is too short', ErrorCode.FRAME_SIZE_ERROR);
    const code = bytes.readUInt32BE(start + 4);
    // The debug text is untrusted, so limit its length.
    const text = bytes.toString('latin1', start + 8, Math.min(end, start + 208));
    const reason = `the server ends the connection: ${text === '' ? `code ${code}` : text}`;
    if (code !== ErrorCode.NO_ERROR) this.#connection.destroy(new Error(reason));
    else this.#connection.drain(bytes.readUInt32BE(start) & MAX_WINDOW_BYTES, reason);
  }

  #onWindowUpdate(streamId: number, bytes: Buffer, start: number, end: number): void {
    this.#checkLength('WINDOW_UPDATE', end - start, 4);
    const increment = bytes.readUInt32BE(start) & MAX_WINDOW_BYTES;
    if (increment === 0) throw protocolError('WINDOW_UPDATE adds nothing');
    if (streamId === 0) {
      if (!this.#connection.window.increase(increment)) throw overflow('WINDOW_UPDATE');
      this.#connection.resumeAll();
      return;
    }
    this.#checkStream('WINDOW_UPDATE', streamId);
    const call = this.#connection.calls.get(streamId);
    if (call === undefined) return;
    if (!call.window.increase(increment)) throw overflow('WINDOW_UPDATE');
    call.resumeSending();
  }

  /** §5.1: such a frame on an idle stream is a connection error. Push is disabled, so even ids are idle. */
  #checkStream(name: string, streamId: number): void {
    if (streamId % 2 === 0 || streamId >= this.#connection.nextStreamId)
      throw protocolError(`${name} is of no call of this side`);
  }

  #checkLength(name: string, length: number, expected: number): void {
    if (length !== expected)
      throw protocolError(`${name} is not ${expected} bytes long`, ErrorCode.FRAME_SIZE_ERROR);
  }
}

function protocolError(message: string, code: ErrorCode = ErrorCode.PROTOCOL_ERROR): ConnectionError {
  return new ConnectionError(code, message);
}

function overflow(name: string): ConnectionError {
  return protocolError(`${name} overflows a window`, ErrorCode.FLOW_CONTROL_ERROR);
}

function withoutPadding(
  flags: number,
  bytes: Buffer,
  start: number,
  end: number,
): [start: number, end: number] {
  if ((flags & Flag.PADDED) === 0) return [start, end];
  const to = start < end ? end - bytes[start]! : -1;
  if (start + 1 > to) throw protocolError('padding is longer than its frame');
  return [start + 1, to];
}
