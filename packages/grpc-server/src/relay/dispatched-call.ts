/** Calls as their handlers see them, while the transport runs in another thread. */
import { encodeFields } from '../grpc/metadata.ts';
import {
  type CallContext,
  type Metadata,
  type ResponseFields,
  Status,
  type StreamCall,
  type StreamListener,
  type UnaryCall,
} from '../handler.ts';
import { unpinned } from '../unpinned.ts';
import type { Backlog } from './backlog.ts';
import type { Caller } from './caller-slots.ts';
import type { RecordChannel } from './channel.ts';
import type { HotParts } from './hot-parts.ts';
import { CREDIT_BYTES, cost, Kind, toJson, totalBytes, WINDOW_BYTES } from './protocol.ts';

type CancelReason = 'cancelled' | 'deadline';

/** How much of an offered response is copied at a time. */
const PIECE_BYTES = 1024 * 1024;
/** A smaller part of a stream's message is cheaper to copy again than to look up. */
const MIN_SHARED_BYTES = 1024;

export interface DispatchLink {
  readonly channel: RecordChannel;
  readonly backlog: Backlog;
  readonly hotParts: HotParts;
  /** `Backlog.offeredBytes` by the caller's address. */
  readonly offeredByPeer: Map<string, number>;
  readonly connectionQueueBytes: number;
  /**
   * Whether a response is copied at once. Otherwise it is offered, and copied when its connection has room.
   */
  mayPush(bytes: number): boolean;
  /** Sends `part` unless this turn has done so already. @returns the value for a SHARED_PART record */
  share(part: Uint8Array): number;
  /** Calls `sendPiece` until it returns false, over as many turns as that takes. */
  sendRest(call: DispatchedUnary): void;
  observeEnd(call: DispatchedCall, status: Status): void;
  /** The call's last record has been written. */
  release(id: number): void;
}

// Fields are only declared, because initialisers in a base class make each construction slower.
export abstract class DispatchedCall implements CallContext {
  declare readonly path: string;
  declare readonly metadata: Metadata;
  declare readonly peer: string;
  declare readonly peerCommonName: string;
  declare readonly startedMs: number;
  declare readonly deadlineMs: number;
  declare observerData: unknown;
  declare protected readonly link: DispatchLink;
  declare protected readonly id: number;
  /** Answered or cancelled. */
  declare protected ended: boolean;
  declare protected cancelReason: CancelReason | null;
  declare protected cancelListeners: ((reason: CancelReason) => void)[] | null;

  constructor(
    link: DispatchLink,
    id: number,
    path: string,
    caller: Caller,
    startedMs: number,
    deadlineMs: number,
  ) {
    this.path = path;
    this.metadata = caller.metadata;
    this.peer = caller.peer;
    this.peerCommonName = caller.peerCommonName;
    this.startedMs = startedMs;
    this.deadlineMs = deadlineMs;
    this.observerData = null;
    this.link = link;
    this.id = id;
    this.ended = false;
    this.cancelReason = null;
    this.cancelListeners = null;
  }

  get cancelled(): boolean {
    return this.cancelReason !== null;
  }

  onCancel(listener: (reason: CancelReason) => void): void {
    if (this.cancelReason !== null) listener(this.cancelReason);
    else if (!this.ended) {
      this.cancelListeners ??= [];
      this.cancelListeners.push(listener);
    }
  }

  setHeaders(fields: ResponseFields): void {
    if (!this.ended) this.link.channel.write(Kind.HEADERS, this.id, 0, toJson(encodeFields(fields)));
  }

  setTrailers(fields: ResponseFields): void {
    if (!this.ended) this.link.channel.write(Kind.TRAILERS, this.id, 0, toJson(encodeFields(fields)));
  }

  cancel(reason: CancelReason): void {
    if (this.ended) return;
    this.cancelReason = reason;
    this.markEnded(reason === 'deadline' ? Status.DEADLINE_EXCEEDED : Status.CANCELLED);
    for (const listener of this.cancelListeners ?? []) listener(reason);
  }

  abstract receive(kind: Kind, value: number, payload: Buffer): void;

  protected markEnded(status: Status): void {
    this.ended = true;
    this.link.observeEnd(this, status);
  }

  protected sendEnd(status: Status, message = ''): void {
    this.link.channel.write(Kind.END, this.id, status, Buffer.from(message));
    this.link.release(this.id);
  }
}

export class DispatchedUnary extends DispatchedCall implements UnaryCall {
  #isAnswered = false;
  /** What is left of an offered response, last part first. */
  #offered: Uint8Array[] | null = null;
  #offeredBytes = 0;
  #onSent: (() => void) | undefined;
  /** Null if all parts are copied. */
  #hotParts: HotParts | null = null;

  /** The forwarder pulls no offers while the lane is closed, so they pile up here. */
  get isBackedUp(): boolean {
    return (this.link.offeredByPeer.get(this.peer) ?? 0) >= this.link.connectionQueueBytes;
  }

  reply(response: Uint8Array): void {
    if (!this.link.mayPush(response.length)) this.replyParts([response]);
    else if (this.#claimResponse(Status.OK)) {
      this.link.channel.write(Kind.REPLY, this.id, 0, response);
      this.link.release(this.id);
    }
  }

  replyParts(parts: readonly Uint8Array[], onSent?: () => void): void {
    if (!this.#claimResponse(Status.OK)) return;
    const bytes = totalBytes(parts);
    if (!this.link.mayPush(bytes)) {
      this.#offered = parts.toReversed();
      this.#offeredBytes = bytes;
      this.#countOffered(bytes);
      this.#onSent = onSent;
      this.link.channel.write(Kind.OFFER, this.id, bytes);
      // So that the PULL is here by the next turn.
      if (bytes > PIECE_BYTES) this.link.channel.flush();
    } else {
      this.link.channel.writeParts(Kind.REPLY, this.id, parts, bytes);
      onSent?.();
      this.link.release(this.id);
    }
  }

  fail(status: Status, message: string): void {
    if (this.#claimResponse(status)) this.sendEnd(status, message);
  }

  /** A cancelled call keeps its id, and its place under the stream limit, until the handler answers. */
  override cancel(reason: CancelReason): void {
    if (this.#offered === null) super.cancel(reason);
    else this.sendEnd(Status.CANCELLED);
    this.#endOffer();
  }

  #endOffer(): void {
    this.#countOffered(-this.#offeredBytes);
    this.#offeredBytes = 0;
    this.#offered = null;
  }

  #countOffered(bytes: number): void {
    const { backlog, offeredByPeer } = this.link;
    backlog.offeredBytes += bytes;
    const peerBytes = (offeredByPeer.get(this.peer) ?? 0) + bytes;
    if (peerBytes > 0) offeredByPeer.set(this.peer, peerBytes);
    else offeredByPeer.delete(this.peer);
  }

  /** Answers a PULL. */
  receive(_kind: Kind, value: number): void {
    this.#hotParts = value === 1 ? this.link.hotParts : null;
    if (this.sendPiece()) this.link.sendRest(this);
  }

  /** Returns whether there are more. */
  sendPiece(): boolean {
    const offered = this.#offered;
    if (offered === null) return false;
    const { channel } = this.link;
    let piece: Uint8Array[] = [];
    for (let copiedBytes = 0; offered.length > 0 && copiedBytes < PIECE_BYTES;) {
      const part = offered.pop()!;
      const roomBytes = PIECE_BYTES - copiedBytes;
      if (!this.#hotParts?.has(part)) copiedBytes += part.length;
      const keptId = this.#hotParts?.use(part) ?? null;
      if (keptId === null) {
        piece.push(part.subarray(0, roomBytes));
        if (part.length > roomBytes) offered.push(part.subarray(roomBytes));
      } else {
        if (piece.length > 0) channel.writeParts(Kind.PIECE, this.id, piece, totalBytes(piece));
        piece = [];
        channel.write(Kind.KEPT_PIECE, this.id, keptId);
      }
    }
    channel.writeParts(offered.length === 0 ? Kind.REPLY : Kind.PIECE, this.id, piece, totalBytes(piece));
    if (offered.length > 0) return true;
    this.#endOffer();
    this.#onSent?.();
    this.link.release(this.id);
    return false;
  }

  /** Records that the handler has finished. Returns whether its response should be sent. */
  #claimResponse(status: Status): boolean {
    if (this.#isAnswered) return false;
    this.#isAnswered = true;
    if (this.cancelled) this.sendEnd(Status.CANCELLED);
    else this.markEnded(status);
    return !this.cancelled;
  }
}

export class DispatchedStream extends DispatchedCall implements StreamCall {
  listener: StreamListener | null = null;
  /** Responses without credit yet. Up to `CREDIT_BYTES` of them may in fact have been sent. */
  queuedBytes = 0;
  /** Written since this stream last flushed the channel. */
  #unflushedBytes = 0;
  #drainListener: (() => void) | null = null;
  /** Requests that arrived during a pause. Null stands for the half-close. */
  readonly #held: (Uint8Array | null)[] = [];
  #owedBytes = 0;
  #isPaused = false;
  /** Guards against reentrant delivery when a handler calls `resume`. */
  #isDelivering = false;

  write(message: Uint8Array): boolean {
    if (this.ended) return true;
    this.link.channel.write(Kind.MESSAGE, this.id, 0, message);
    return this.#queued(message.length);
  }

  /** A large part that goes to many streams, as a watch event does, crosses to the other thread once. */
  writeParts(parts: readonly Uint8Array[], onSent?: () => void): boolean {
    if (this.ended) return true;
    const { link, id } = this;
    const bytes = totalBytes(parts);
    // Parts whose memory is reused belong to one stream.
    if (bytes < MIN_SHARED_BYTES || onSent !== undefined)
      link.channel.writeParts(Kind.MESSAGE, id, parts, bytes);
    else {
      for (const part of parts) {
        if (part.length < MIN_SHARED_BYTES) link.channel.write(Kind.PART, id, 0, part);
        else link.channel.write(Kind.SHARED_PART, id, link.share(part));
      }
      link.channel.write(Kind.MESSAGE, id);
    }
    onSent?.();
    return this.#queued(bytes);
  }

  #queued(messageBytes: number): boolean {
    this.queuedBytes += cost(messageBytes);
    this.#unflushedBytes += cost(messageBytes);
    // No credit comes for what still lies in the batch, and the turn may be long.
    if (this.#unflushedBytes >= WINDOW_BYTES) {
      this.#unflushedBytes = 0;
      this.link.channel.flush();
    }
    return this.queuedBytes < WINDOW_BYTES;
  }

  onDrain(listener: () => void): void {
    this.#drainListener = listener;
  }

  end(status: Status = Status.OK, message = ''): void {
    if (this.ended) return;
    this.markEnded(status);
    this.#finish(status, message);
  }

  override cancel(reason: CancelReason): void {
    super.cancel(reason);
    this.#finish(Status.CANCELLED, '');
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    while (!this.#isPaused && !this.#isDelivering && !this.ended && this.#held.length > 0) {
      this.#deliver(this.#takeHeld());
    }
  }

  receive(kind: Kind, value: number, payload: Buffer): void {
    const message = kind === Kind.MESSAGE ? payload : null;
    if (kind === Kind.CREDIT) this.#onCredit(value);
    else if (!this.#isPaused) this.#deliver(message);
    else {
      this.link.backlog.hold(cost(payload.length));
      this.#held.push(message && unpinned(message));
      this.link.channel.write(Kind.HELD, this.id);
    }
  }

  #deliver(message: Uint8Array | null): void {
    this.#isDelivering = true;
    if (message === null) this.listener!.onHalfClose();
    else {
      this.#owedBytes += cost(message.length);
      this.listener!.onMessage(message);
    }
    this.#isDelivering = false;
    if (this.ended || this.#owedBytes < CREDIT_BYTES) return;
    this.link.channel.write(Kind.CREDIT, this.id, this.#owedBytes);
    this.#owedBytes = 0;
  }

  #takeHeld(): Uint8Array | null {
    const message = this.#held.shift() ?? null;
    this.link.backlog.release(cost(message?.length ?? 0));
    return message;
  }

  #onCredit(bytes: number): void {
    this.queuedBytes -= bytes;
    if (this.queuedBytes >= WINDOW_BYTES) return;
    const listener = this.#drainListener;
    this.#drainListener = null;
    listener?.();
  }

  #finish(status: Status, message: string): void {
    while (this.#held.length > 0) this.#takeHeld();
    this.sendEnd(status, message);
  }
}
