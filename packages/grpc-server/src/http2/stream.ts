/**
 * One HTTP/2 stream, which is all that a gRPC call or HTTP exchange sees of the protocol.
 *
 * Data is sent in order, starting with `sendHead`. After the stream closes, nothing is delivered and writes
 * are dropped. A stream counts against the connection's limit until it is both closed (by the protocol) and
 * released (its handler has finished).
 */

import type { Limits } from '../limits.ts';
import type { RefusalReason } from '../options.ts';
import type { PeerInfo } from '../peer.ts';
import type { Counters } from '../stats.ts';
import type { CallLane } from './call-lane.ts';
import type { TokenBucket } from './flood-guard.ts';
import { SendWindow, windowIncrement } from './flow-control.ts';
import { ErrorCode } from './frame.ts';
import { canReceive, StreamState } from './stream-state.ts';

/** Why a stream closed early: the peer reset it, we reset it, or the connection ended. */
export type CloseReason = 'reset' | 'refused' | 'connection';

/** A gRPC call or an HTTP exchange. */
export interface StreamConsumer {
  /** The payload `bytes[start, end)` is only valid during the call. */
  onData(bytes: Buffer, start: number, end: number, endStream: boolean): void;
  /** The stream ended before both sides were done. */
  onClosed(reason: CloseReason): void;
  /** The queue has been emptied after `sendMessage` or `sendBytes` asked for a pause. */
  onDrained(): void;
  /** When the consumer began waiting for the rest of a message; Infinity if it is not waiting. */
  readonly waitingSinceMs: number;
  /** The wait exceeded `messageTimeoutMs`. The consumer should respond with an error. */
  onMessageTimeout(): void;
  /** The connection has asked its peer to go, and waits for its streams to end. */
  readonly onGoaway?: (() => void) | undefined;
}

/** A header block: bytes from `encodeLiteral`, or the number of a recurring block to encode when sent. */
export type FieldBlock = Buffer | number;

/** What ends the sending side once the queue is empty: an END_STREAM flag on data, or a trailer section. */
export type SendEnd = 'none' | 'data' | FieldBlock;

/** What a stream and its consumer need from their connection. */
export interface StreamHost {
  readonly host: {
    readonly counters: Counters;
    monotonicMs(): number;
    refused(reason: RefusalReason, peer: PeerInfo): void;
  };
  readonly limits: Limits;
  readonly peer: PeerInfo;
  readonly nowMs: number;
  readonly sender: StreamSender;
  /** The budget of `Limits.inflatedBytes`. */
  readonly inflation: TokenBucket;
  readonly lane: CallLane;
  /** For the calls that may pass while `lane` is closed. */
  readonly expressLane: CallLane;
  /** Whether the transport and the socket are done with all the bytes that they were given. */
  readonly hasSentAll: boolean;
  sendHead(stream: Stream, block: FieldBlock, endStream: boolean): void;
  sendWindowUpdate(streamId: number, increment: number): void;
  resetStream(stream: Stream, code: ErrorCode): void;
  streamReleased(stream: Stream): void;
  readonly isGoingAway: boolean;
  /** Counts a call within another's stream like a stream, unless a limit on streams forbids that. */
  admitNestedCall(): boolean;
  nestedCallDone(): void;
}

/** Sends a stream's data under flow control. A result of false asks the stream to wait for `onDrained`. */
export interface StreamSender {
  message(stream: Stream, compressed: number, message: Uint8Array): boolean;
  parts(stream: Stream, parts: readonly Uint8Array[], length: number, onSent?: () => void): boolean;
  bytes(stream: Stream, bytes: Uint8Array): boolean;
  reserve(stream: Stream, bytes: number): void;
  end(stream: Stream, end: 'data' | FieldBlock): void;
}

export class Stream {
  readonly id: number;
  readonly connection: StreamHost;
  readonly sendWindow: SendWindow;
  state: StreamState = StreamState.OPEN;
  consumer!: StreamConsumer;
  /** Where its call waits and its response counts. It may change only before either. */
  lane: CallLane;
  /** Bytes that the peer may still send. */
  receiveWindow: number;
  /** Body bytes still expected according to content-length, or -1. */
  bodyLeft = -1;
  /** What its request's head adds to `heldRequestBytes`, until it is both closed and released. */
  headBytes = 0;
  released = false;
  /** Delays the RST_STREAM after an early response, so that the peer has time to read the response. */
  lingers = false;
  /** When a lingering stream's response was complete. */
  answeredMs = 0;
  /** See `reserve`. */
  reservedBytes = 0;

  // Send state, managed by `send-queue.ts`.
  queue: Uint8Array[] = [];
  /** Bytes of the queue's first chunk that have been sent. */
  queueOffset = 0;
  /** Room for further small messages, from `spareOffset` on. Null while the queue is empty. */
  spare: ArrayBuffer | null = null;
  spareOffset = 0;
  queuedBytes = 0;
  /** Unsent bytes of the queued message that has been begun, or of a body without messages. */
  messageLeft = 0;
  /** The size of that message with its prefix; 0 for a body. */
  messageBytes = 0;
  /** To be called once the whole queue has been written. */
  onSent: (() => void) | undefined;
  sendEnd: SendEnd = 'none';
  /** Its queued bytes count in its lane's `asideBytes`. */
  isAside = false;
  wantsDrain = false;
  isReady = false;
  nextReady: Stream | undefined;
  /** When flow control began blocking the queued bytes; 0 if it is not. */
  stalledSinceMs = 0;

  constructor(connection: StreamHost, id: number, sendWindowBytes: number, receiveWindowBytes: number) {
    this.connection = connection;
    this.id = id;
    this.lane = connection.lane;
    this.sendWindow = new SendWindow(sendWindowBytes);
    this.receiveWindow = receiveWindowBytes;
  }

  get closed(): boolean {
    return this.state === StreamState.CLOSED;
  }

  /** Counts a response that waits outside the transport towards `serverQueueBytes`. Undo it with 0. */
  reserve(bytes: number): void {
    this.connection.sender.reserve(this, bytes);
  }

  /** Sends the response's first field section. */
  sendHead(block: FieldBlock, endStream: boolean): void {
    if (this.closed) return;
    this.connection.sendHead(this, block, endStream);
  }

  /** Sends one length-prefixed gRPC message. @returns false when the caller should wait for `onDrained` */
  sendMessage(compressed: number, message: Uint8Array): boolean {
    if (this.closed) return true;
    return this.connection.sender.message(this, compressed, message);
  }

  /** Like `sendMessage`, for a message of `length` bytes in parts. */
  sendParts(parts: readonly Uint8Array[], length: number, onSent?: () => void): boolean {
    if (this.closed) return true;
    return this.connection.sender.parts(this, parts, length, onSent);
  }

  /** Sends body bytes. @returns false when the caller should wait for `onDrained` */
  sendBytes(bytes: Uint8Array): boolean {
    if (this.closed) return true;
    return this.connection.sender.bytes(this, bytes);
  }

  /** Ends the sending side, with a trailer section or without, once all queued bytes have left. */
  finish(end: 'data' | FieldBlock): void {
    if (this.closed) return;
    this.connection.sender.end(this, end);
  }

  /** Ends the stream at once; queued bytes are dropped. */
  reset(code: ErrorCode): void {
    if (this.closed) return;
    this.connection.resetStream(this, code);
  }

  /** Resets a stream whose peer does not read its responses. */
  resetStalled(): void {
    // etcd's Go client resumes its watches after this code, but ends them after ENHANCE_YOUR_CALM.
    this.reset(ErrorCode.INTERNAL_ERROR);
  }

  /** The handler behind the stream has ended. Idempotent. */
  release(): void {
    if (this.released) return;
    this.released = true;
    this.connection.streamReleased(this);
  }

  /** Sends a WINDOW_UPDATE if one is due. See `windowIncrement` for the parameters. */
  replenishWindow(held: number, needed: number): void {
    if (!canReceive(this.state)) return;
    const windowBytes = this.connection.limits.streamWindowBytes;
    const grant = windowIncrement(windowBytes, this.receiveWindow, held, needed);
    if (grant === 0) return;
    this.receiveWindow += grant;
    this.connection.sendWindowUpdate(this.id, grant);
  }
}
