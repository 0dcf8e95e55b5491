/**
 * The client side of an HTTP/2 connection.
 *
 *     socket ─▶ FrameReader ─▶ ClientReceiver ─▶ ClientCall ─▶ listener
 *     socket ◀─ FrameWriter ◀─ ClientConnection ◀─ ClientCall ◀─ write
 *
 * It is open, then possibly draining (existing calls continue, new ones fail), then closed.
 */
import type { Socket } from 'node:net';
import { encodeLiteral } from '../hpack/encoder.ts';
import { HpackError } from '../hpack/header-field.ts';
import { ConnectionError } from '../http2/errors.ts';
import { DEFAULT_WINDOW_BYTES, SendWindow } from '../http2/flow-control.ts';
import { CLIENT_PREFACE, DEFAULT_MAX_FRAME_BYTES, ErrorCode } from '../http2/frame.ts';
import { FrameReader } from '../http2/frame-reader.ts';
import { FrameWriter } from '../http2/frame-writer.ts';
import { initialPeerSettings, Setting } from '../http2/settings.ts';
import { SocketWire } from '../node/socket-wire.ts';
import { newCounters } from '../stats.ts';
import { type ClientCallHost, ClientCallImpl, NO_STREAM } from './call.ts';
import type { ClientCall, ClientCallListener, ClientOptions } from './contract.ts';
import { CALL_WINDOW_BYTES, CONNECTION_WINDOW_BYTES, MAX_HEADER_BYTES } from './limits.ts';
import { ClientReceiver, type ClientReceiverHost } from './receiver.ts';

/** Limit on buffered partial messages across all calls. Raised if `maxMessageBytes` requires it. */
const MAX_HELD_BYTES = 64 * 1024 * 1024;
/** Limit on PING and SETTINGS acknowledgements that the server has not read. */
const MAX_UNREAD_ANSWER_BYTES = 64 * 1024;
const ANSWER_BYTES = 17;
const HTTP_1 = 'HTTP/1.';
/** §5.1.1: stream ids have 31 bits and are never reused. */
const MAX_STREAM_ID = 2 ** 31 - 1;

/**
 * Sets the dynamic table size to 0 in the first block (RFC 7541 §6.3). No update is then needed if the server
 * lowers its limit (RFC 9113 §4.3.1).
 */
const NO_TABLE = Buffer.from([0x20]);

export class ClientConnection implements ClientCallHost, ClientReceiverHost {
  readonly options: ClientOptions;
  readonly writer = new FrameWriter();
  /** The connection's send window. */
  readonly window = new SendWindow(DEFAULT_WINDOW_BYTES);
  /** The server's settings. */
  readonly settings = initialPeerSettings();
  readonly calls = new Map<number, ClientCallImpl>();
  readonly counters = newCounters();
  readonly maxHeldBytes: number;
  nextStreamId = 1;
  closed = false;
  readonly #socket: Socket;
  readonly #wire: SocketWire;
  readonly #reader: FrameReader;
  /** Once draining, the reason that new calls fail. */
  #draining: Error | null = null;
  #unreadAnswerBytes = 0;
  #receiving = false;

  constructor(socket: Socket, options: ClientOptions) {
    this.options = options;
    this.maxHeldBytes = Math.max(MAX_HELD_BYTES, 4 * options.maxMessageBytes);
    this.#socket = socket;
    this.#wire = new SocketWire(socket);
    this.#reader = new FrameReader(new ClientReceiver(this), DEFAULT_MAX_FRAME_BYTES);
    // The reader expects a preface, which servers do not send.
    this.#reader.push(CLIENT_PREFACE);
    const closed = (): void => this.destroy(new Error('the connection was closed'));
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('drain', () => {
      this.#unreadAnswerBytes = 0;
      this.resumeAll();
    });
    socket.on('error', (error) => this.destroy(withReason(error)));
    // A server that stops sending may have stopped reading too, so do not wait for a graceful close.
    socket.on('end', closed);
    socket.on('close', closed);
    if (socket.destroyed) queueMicrotask(closed);
    this.#wire.write([CLIENT_PREFACE], () => {});
    this.writer.settings([
      Setting.ENABLE_PUSH,
      0,
      Setting.INITIAL_WINDOW_SIZE,
      CALL_WINDOW_BYTES,
      Setting.MAX_HEADER_LIST_SIZE,
      MAX_HEADER_BYTES,
    ]);
    this.writer.windowUpdate(0, CONNECTION_WINDOW_BYTES - DEFAULT_WINDOW_BYTES);
    this.flush();
  }

  open(
    path: string,
    metadata: Iterable<readonly [name: string, value: string]>,
    listener: ClientCallListener,
    request?: Uint8Array,
  ): ClientCall {
    const refusal = this.#refusal();
    if (refusal !== null) {
      const call = new ClientCallImpl(this, NO_STREAM, listener, 0);
      queueMicrotask(() => call.lost(refusal));
      return call;
    }
    // First, so that metadata that throws takes up no stream.
    const { scheme, authority } = this.options;
    const head = encodeLiteral([
      [':method', 'POST'],
      [':scheme', scheme],
      [':path', path],
      [':authority', authority],
      ['te', 'trailers'],
      ['content-type', 'application/grpc'],
      ...metadata,
    ]);
    const streamId = this.nextStreamId;
    this.nextStreamId += 2;
    const call = new ClientCallImpl(this, streamId, listener, this.settings.initialWindowBytes);
    this.calls.set(streamId, call);
    this.writer.headers(streamId, streamId === 1 ? Buffer.concat([NO_TABLE, head]) : head, false);
    if (request !== undefined) call.writeLast(request);
    this.flush();
    return call;
  }

  #refusal(): string | null {
    if (this.closed) return 'the connection has ended';
    if (this.#draining !== null) return this.#draining.message;
    if (this.calls.size >= this.settings.maxConcurrentStreams)
      return 'the server takes no more calls at once';
    if (this.nextStreamId <= MAX_STREAM_ID) return null;
    const reason = 'the connection has no stream ids left';
    queueMicrotask(() => this.drain(MAX_STREAM_ID, reason));
    return reason;
  }

  /** Refuses new calls and closes after the last one. The server never started those above `lastStreamId`. */
  drain(lastStreamId: number, reason: string): void {
    if (this.closed) return;
    for (const [streamId, call] of [...this.calls]) {
      if (streamId <= lastStreamId) continue;
      this.calls.delete(streamId);
      call.lost(reason);
    }
    if (this.#draining === null) {
      this.#draining = new Error(reason);
      this.options.onGoaway?.(reason);
    }
    this.#closeIfDrained();
  }

  forget(streamId: number): void {
    this.calls.delete(streamId);
    // Deferred, so that the call's listener is notified first.
    if (this.#draining !== null) queueMicrotask(() => this.#closeIfDrained());
  }

  #closeIfDrained(): void {
    if (this.#draining !== null && this.calls.size === 0) this.destroy(this.#draining);
  }

  destroy(error: Error): void {
    if (this.closed) return;
    this.closed = true;
    this.#socket.destroy();
    const calls = [...this.calls.values()];
    this.calls.clear();
    for (const call of calls) call.lost(error.message);
    this.options.onEnd?.(error);
  }

  /** Bytes buffered in the socket. Counted only when a 'drain' event will follow. */
  get socketBytes(): number {
    return this.#socket.writableNeedDrain ? this.#socket.writableLength : 0;
  }

  /** Sends pending frames. While receiving, they wait until the chunk has been processed. */
  flush(): void {
    if (this.#receiving || this.closed || this.writer.length === 0) return;
    this.writer.flushTo(this.#wire);
  }

  /** Counts an acknowledgement. Throws `ConnectionError` if the server leaves too many unread. */
  countAck(): void {
    if (this.#socket.writableLength === 0) this.#unreadAnswerBytes = 0;
    this.#unreadAnswerBytes += ANSWER_BYTES;
    if (this.#unreadAnswerBytes > MAX_UNREAD_ANSWER_BYTES)
      throw new ConnectionError(ErrorCode.ENHANCE_YOUR_CALM, 'the server does not read');
  }

  resumeAll(): void {
    for (const call of [...this.calls.values()]) call.resumeSending();
    this.flush();
  }

  #receive(chunk: Buffer): void {
    if (this.closed) return;
    // Otherwise its status line would pass for a frame that is too long.
    if (this.#reader.frames === 0 && chunk.toString('latin1', 0, HTTP_1.length) === HTTP_1) {
      this.destroy(new Error('the peer does not speak HTTP/2'));
      return;
    }
    this.#receiving = true;
    try {
      this.#reader.push(chunk);
    } catch (error) {
      this.#receiving = false;
      this.#fail(error as Error);
    } finally {
      this.#receiving = false;
    }
    this.flush();
  }

  /** Rethrows errors that are not the server's fault, so that a listener's bug is not hidden. */
  #fail(error: Error): void {
    const isServers = error instanceof ConnectionError || error instanceof HpackError;
    if (isServers) {
      const code = error instanceof ConnectionError ? error.code : ErrorCode.COMPRESSION_ERROR;
      this.writer.goaway(0, code, error.message);
      this.flush();
    }
    this.destroy(error);
    if (!isServers) throw error;
  }
}

/** Connecting to a name with several addresses fails with an `AggregateError` that has no message. */
function withReason(error: Error): Error {
  if (!(error instanceof AggregateError) || error.message !== '') return error;
  const reasons = error.errors.map((each) => (each as Error).message);
  return new Error(reasons.join('; '), { cause: error });
}
