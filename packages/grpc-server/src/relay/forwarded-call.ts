/** Calls in the transport's thread, while their handlers run in the other one. */
import type { Call } from '../grpc/call.ts';
import { Status, type StreamCall, type StreamListener, type UnaryCall } from '../handler.ts';
import type { CallLane } from '../http2/call-lane.ts';
import type { Loan } from './batch-reclaimer.ts';
import type { RecordChannel } from './channel.ts';
import { OfferQueue } from './offer-queue.ts';
import { CREDIT_BYTES, cost, fromJson, Kind, totalBytes, WINDOW_BYTES } from './protocol.ts';

/** Where the handler's output goes. */
export type UnarySink = Pick<UnaryCall, 'reply' | 'replyParts' | 'fail'>;
export type StreamSink = Pick<StreamCall, 'write' | 'writeParts' | 'onDrain' | 'end' | 'pause' | 'resume'>;

export interface ForwardingLink {
  readonly channel: RecordChannel;
  /** Why no more requests can be taken now, or null. @param isHeld they are for a paused stream */
  refusal(peer: string, isHeld: boolean): string | null;
  /** Writes a record that counts towards the backlog. */
  writeCounted(kind: Kind, id: number, value: number, payload: Uint8Array): void;
}

export abstract class ForwardedCall {
  declare id: number;
  /** False once cancelled or ended: nothing more is sent under `id`. */
  declare isOpen: boolean;
  /** Null if the thread itself is the caller. */
  declare readonly call: Call | null;
  declare protected readonly link: ForwardingLink;

  constructor(link: ForwardingLink, call: Call | null) {
    this.id = 0;
    this.isOpen = true;
    this.call = call;
    this.link = link;
  }

  /** Implements `BatchUser`. */
  get hasSentAll(): boolean {
    return this.call?.connection.hasSentAll ?? false;
  }

  cancel(reason: 'cancelled' | 'deadline' = 'cancelled'): void {
    this.send(Kind.CANCEL, Number(reason === 'deadline'));
    this.isOpen = false;
  }

  receive(kind: Kind, _value: number, payload: Buffer): void {
    if (kind === Kind.HEADERS) this.call?.addHeadFields(fromJson(payload));
    else this.call?.addTrailerFields(fromJson(payload));
  }

  protected send(kind: Kind, value = 0): void {
    if (this.isOpen) this.link.channel.write(kind, this.id, value);
  }
}

/** With fewer waiting bytes, copies that are freed at once take less memory than parts that are kept. */
const CROWDED_BYTES = 32 * 1024 * 1024;

const offers = new WeakMap<CallLane, OfferQueue>();

export class ForwardedUnary extends ForwardedCall {
  readonly #sink: UnarySink;
  /** Null unless the response was offered. */
  #pieces: Uint8Array[] | null = null;
  /** The batches of those pieces. */
  loans: Loan[] | null = null;
  #isSent = false;
  #dequeue: (() => void) | null = null;

  constructor(link: ForwardingLink, call: Call | null, sink: UnarySink) {
    super(link, call);
    this.#sink = sink;
  }

  override receive(kind: Kind, value: number, payload: Buffer): void {
    switch (kind) {
      case Kind.REPLY:
        if (this.#pieces === null) this.#sink.reply(payload);
        else this.#replyInPieces([...this.#pieces, payload]);
        this.#leaveQueue();
        break;
      case Kind.END:
        this.#sink.fail(value as Status, payload.toString());
        this.#leaveQueue();
        break;
      case Kind.OFFER:
        if (this.isOpen) this.call?.reserve(value);
        this.#joinQueue(value);
        break;
      case Kind.PIECE:
        this.#pieces!.push(payload);
        break;
      default:
        super.receive(kind, value, payload);
    }
  }

  override get hasSentAll(): boolean {
    return this.#isSent || (this.#pieces === null && super.hasSentAll);
  }

  override cancel(reason?: 'cancelled' | 'deadline'): void {
    this.call?.reserve(0);
    super.cancel(reason);
  }

  #replyInPieces(pieces: Uint8Array[]): void {
    const loans = this.loans!;
    // A connection with many large responses never has sent all.
    const onSent = (): void => {
      this.#isSent = true;
      for (const loan of loans) loan.tryFree();
    };
    if (this.#sink.replyParts === undefined) this.#sink.reply(Buffer.concat(pieces));
    else this.#sink.replyParts(pieces, onSent);
  }

  #joinQueue(bytes: number): void {
    this.#pieces = [];
    this.loans = [];
    if (this.call === null) {
      this.send(Kind.PULL);
      return;
    }
    const { lane } = this.call;
    const queue = offers.get(lane) ?? new OfferQueue();
    offers.set(lane, queue);
    this.#dequeue = queue.add({ bytes, pull: () => this.#pull() });
  }

  #leaveQueue(): void {
    if (this.#pieces === null || this.call === null) return;
    this.#pieces = this.loans = null;
    this.call.reserve(0);
    this.#dequeue!();
  }

  #pull(): void {
    if (!this.isOpen) return;
    const call = this.call!;
    if (call.lane.isOpen) this.send(Kind.PULL, Number(call.serverQueuedBytes >= CROWDED_BYTES));
    else call.defer(() => this.#pull());
  }
}

export class ForwardedStream extends ForwardedCall implements StreamListener {
  readonly #sink: StreamSink;
  /** Requests that the dispatcher has not given credit for. */
  #unconsumedBytes = 0;
  #isPaused = false;
  /** Responses that the dispatcher has not been given credit for. It is withheld while the sink is full. */
  #owedBytes = 0;
  #isSinkFull = false;
  /** Of the next response, if it comes in parts. */
  #parts: Buffer[] | null = null;

  constructor(link: ForwardingLink, call: Call | null, sink: StreamSink) {
    super(link, call);
    this.#sink = sink;
  }

  onMessage(message: Uint8Array): void {
    this.#endIfRefused(false);
    if (!this.isOpen) return;
    this.link.writeCounted(Kind.MESSAGE, this.id, 0, message);
    this.#unconsumedBytes += cost(message.length);
    if (this.#unconsumedBytes < WINDOW_BYTES) return;
    this.#isPaused = true;
    this.#sink.pause();
  }

  onHalfClose(): void {
    this.send(Kind.HALF_CLOSE);
  }

  override receive(kind: Kind, value: number, payload: Buffer): void {
    if (kind === Kind.MESSAGE) this.#write(payload);
    else if (kind === Kind.PART) {
      this.#parts ??= [];
      this.#parts.push(payload);
    } else if (kind === Kind.CREDIT) this.#onCredit(value);
    else if (kind === Kind.HELD) this.#endIfRefused(true);
    else if (kind === Kind.END) this.#sink.end(value as Status, payload.toString());
    else super.receive(kind, value, payload);
  }

  override get hasSentAll(): boolean {
    return this.#parts === null && super.hasSentAll;
  }

  #endIfRefused(isHeld: boolean): void {
    const refusal = this.isOpen ? this.link.refusal(this.call?.peer ?? '', isHeld) : null;
    if (refusal === null) return;
    this.cancel();
    this.#sink.end(Status.UNAVAILABLE, refusal);
  }

  #onCredit(bytes: number): void {
    this.#unconsumedBytes -= bytes;
    if (!this.#isPaused || this.#unconsumedBytes >= CREDIT_BYTES) return;
    this.#isPaused = false;
    this.#sink.resume();
  }

  #write(message: Buffer): void {
    const sink = this.#sink;
    const parts = this.#parts;
    this.#parts = null;
    if (!this.isOpen) return;
    this.#owedBytes += cost(parts === null ? message.length : totalBytes(parts));
    const hasRoom =
      parts === null ? sink.write(message) : (sink.writeParts?.(parts) ?? sink.write(Buffer.concat(parts)));
    if (!hasRoom && !this.#isSinkFull) {
      this.#isSinkFull = true;
      this.#sink.onDrain(() => {
        this.#isSinkFull = false;
        this.#giveCredit();
      });
    }
    this.#giveCredit();
  }

  #giveCredit(): void {
    if (this.#isSinkFull || this.#owedBytes < CREDIT_BYTES) return;
    this.send(Kind.CREDIT, this.#owedBytes);
    this.#owedBytes = 0;
  }
}
