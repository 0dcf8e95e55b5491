/**
 * A streaming call over HTTP or a WebSocket. Requests are concatenated JSON objects. Each response is one
 * line: `{"result":MESSAGE}`, or `{"error":STATUS}` on failure. Backpressure works in both directions.
 */

import {
  defaultLimits,
  Status,
  type StreamCall,
  type StreamHandler,
  type StreamListener,
  unpinned,
} from '@quorate/grpc-server';
import { type MessageSchema, type MethodDescriptor, schemaOf } from '@quorate/proto';
import type { Budget, Reservation, WorkQueue } from '@quorate/runtime';
import { CALL_BYTES } from '../../config/memory.ts';
import type { Timer } from '../../env.ts';
import { statusOfCode } from '../../services/error-map.ts';
import { lengthOf } from '../../services/parts.ts';
import { ChunkQueue, type TextSink } from '../chunk-queue.ts';
import { decodeJson } from '../json/decode.ts';
import { isSplitAtFields, jsonChunks, jsonText } from '../json/encode.ts';
import { JsonError } from '../json/syntax.ts';
import { BODY_TIMEOUT_MS, ObjectSplitter } from './body.ts';
import { type CallOptions, GatewayCall } from './call.ts';
import { errorLine } from './status.ts';

/** The connection that a stream's response lines are written to. */
export interface LineSink extends TextSink {
  /** Called once before any write, with the error if the stream fails before its first message. */
  begin(status: Status, hasMessages: boolean): void;
  /** For a sink that must know the size of the next line, if that comes in several writes. */
  announceLine?(bytes: number): void;
  /** For a sink that ends in another way after an error. */
  announceFailure?(): void;
  /** Drops the connection. */
  abort(): void;
  pause(): void;
  resume(): void;
}

export const ENCODE_FAILED = 'an answer could not be written as JSON';

/** Messages up to this size are turned into text at once. */
const SMALL_BYTES = 16 * 1024;
/** Messages up to this size, such as those of a snapshot, are written in one piece. */
const UNSPLIT_BYTES = 48 * 1024;
/** `write` signals backpressure at this many queued bytes. */
const HIGH_WATER_BYTES = 256 * 1024;
/** After this many requests, the stream lets other work have a turn. */
const REQUESTS_PER_TURN = 64;

export class GatewayStreamCall extends GatewayCall implements StreamCall {
  readonly #method: MethodDescriptor;
  readonly #request: MessageSchema;
  readonly #response: MessageSchema;
  readonly #sink: LineSink;
  readonly #scheduler: WorkQueue;
  readonly #queue: ChunkQueue;
  readonly #splitter: ObjectSplitter;
  readonly #maxMessageBytes: number;
  /** It holds the input that is buffered in `#splitter` and upstream of it. */
  readonly #input: Reservation;
  #upstreamBytes = 0;
  /** Runs while room is held, from the last complete request. */
  #inputTimer: Timer | null = null;
  /** Runs while the connection takes nothing. It outlasts the call, whose last lines may be queued. */
  #outputTimer: Timer | null = null;
  #listener: StreamListener | null = null;
  #paused = false;
  /** Zero while the stream waits for its next turn. */
  #requestsLeft = REQUESTS_PER_TURN;
  #delivering = false;
  #bodyEnded = false;
  #halfCloseDelivered = false;
  #begun = false;
  #hasRequest = false;

  constructor(
    options: CallOptions,
    method: MethodDescriptor,
    sink: LineSink,
    scheduler: WorkQueue,
    bounds: { readonly maxMessageBytes: number; readonly maxBodyBytes: number; readonly budget: Budget },
  ) {
    super(options);
    this.#method = method;
    this.#request = schemaOf(method.request.typeName);
    this.#response = schemaOf(method.response.typeName);
    this.#sink = sink;
    this.#scheduler = scheduler;
    const timedSink: TextSink = {
      write: (text) => sink.write(text),
      onDrain: (listener) => this.#awaitDrain(listener),
      end: () => sink.end(),
    };
    this.#queue = new ChunkQueue(scheduler, timedSink, () => this.#drop(Status.INTERNAL, ENCODE_FAILED));
    this.#splitter = new ObjectSplitter(bounds.maxBodyBytes);
    this.#maxMessageBytes = bounds.maxMessageBytes;
    this.#input = bounds.budget.open(options.peer);
  }

  open(handler: StreamHandler): void {
    this.#listener = handler.open(this);
  }

  /** For a member that stops. Services end the streams that they serve, but wait for a first request. */
  endIfUnused(): void {
    if (this.#hasRequest) return;
    const { status, message } = statusOfCode('SERVER_STOPPED');
    this.abort('cancelled', status, message);
  }

  /** Charges the budget for input that the WebSocket library buffers until the next `feed`. */
  setUpstreamBytes(bytes: number): void {
    this.#upstreamBytes = bytes;
    this.#updateBudget();
  }

  feed(bytes: Buffer): void {
    this.#upstreamBytes = 0;
    if (this.isEnded) return;
    this.#splitter.feed(bytes);
    this.#deliver();
    this.#updateBudget();
  }

  /** Unfinished stream requests share the budget of unfinished unary bodies. */
  #updateBudget(): void {
    if (this.isEnded) return;
    const inputBytes = this.#splitter.heldCharacters + this.#upstreamBytes;
    // A short input takes no room, or others could end this stream at its next renewal or ping.
    const bytes = inputBytes < CALL_BYTES ? 0 : inputBytes;
    if (!this.#input.tryResize(bytes)) {
      this.abort('cancelled', Status.RESOURCE_EXHAUSTED, 'too many request bodies are under way');
      return;
    }
    if (bytes === 0) this.#stopInputTimer();
    else
      this.#inputTimer ??= this.env.setTimer(BODY_TIMEOUT_MS, () =>
        this.#drop(Status.DEADLINE_EXCEEDED, 'a request did not arrive in time'),
      );
  }

  #stopInputTimer(): void {
    this.#inputTimer?.cancel();
    this.#inputTimer = null;
  }

  /** A reader that has stopped must not keep what its call holds, such as one of the few snapshots. */
  #awaitDrain(listener: () => void): void {
    this.#outputTimer?.cancel();
    this.#outputTimer = this.env.setTimer(defaultLimits.writeTimeoutMs, () =>
      this.#drop(Status.DEADLINE_EXCEEDED, 'the responses were not read in time'),
    );
    this.#sink.onDrain(() => {
      this.#outputTimer?.cancel();
      listener();
    });
  }

  protected override markEnded(status: Status): boolean {
    this.#input.release();
    this.#stopInputTimer();
    return super.markEnded(status);
  }

  feedEnd(): void {
    this.#bodyEnded = true;
    this.#deliver();
  }

  pause(): void {
    this.#paused = true;
    this.#sink.pause();
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    this.#readOn();
  }

  get #isWaiting(): boolean {
    return this.#paused || this.#requestsLeft === 0;
  }

  #awaitTurn(): void {
    this.#sink.pause();
    this.#scheduler.add(() => {
      this.#requestsLeft = REQUESTS_PER_TURN;
      this.#readOn();
    });
  }

  #readOn(): void {
    if (this.#isWaiting) return;
    this.#sink.resume();
    if (this.#delivering) return;
    this.#deliver();
    this.#updateBudget();
  }

  #deliver(): void {
    this.#delivering = true;
    try {
      while (!this.#isWaiting && !this.isEnded) {
        const text = this.#splitter.next();
        if (text === null) break;
        this.#stopInputTimer();
        if (--this.#requestsLeft === 0) this.#awaitTurn();
        const message = this.#method.request.encode(decodeJson(text, this.#request) as never);
        if (message.length > this.#maxMessageBytes) throw new JsonError('request is too large');
        this.observer?.messageReceived?.(this.path, message.length);
        this.#hasRequest = true;
        this.#listener?.onMessage(message);
      }
      if (!this.#bodyEnded || this.#isWaiting || this.isEnded || this.#halfCloseDelivered) return;
      if (this.#splitter.isIncomplete) throw new JsonError('unexpected EOF');
      this.#halfCloseDelivered = true;
      this.#listener?.onHalfClose();
    } catch (error) {
      if (!(error instanceof JsonError)) throw error;
      this.abort('cancelled', Status.INVALID_ARGUMENT, error.message);
    } finally {
      this.#delivering = false;
    }
  }

  write(message: Uint8Array): boolean {
    return this.#send([message], message.length);
  }

  /** A large message stays in its parts if it can, so that the watchers of an event do not copy it each. */
  writeParts(parts: readonly Uint8Array[]): boolean {
    const bytes = lengthOf(parts);
    return this.#send(bytes > SMALL_BYTES && isSplitAtFields(parts) ? parts : [Buffer.concat(parts)], bytes);
  }

  /** @param parts only one, if the message is small */
  #send(parts: readonly Uint8Array[], bytes: number): boolean {
    if (this.isEnded) return true;
    this.#begin(Status.OK, true);
    this.observer?.messageSent?.(this.path, bytes);
    if (this.#queue.isIdle && bytes <= SMALL_BYTES) {
      return this.#queue.writeNow(`{"result":${jsonText(parts[0]!, this.#response)}}\n`);
    }
    this.#queue.push(this.#lineOf(parts.map(unpinned), bytes), bytes);
    return this.#queue.queuedBytes < HIGH_WATER_BYTES;
  }

  *#lineOf(parts: readonly Uint8Array[], messageBytes: number): Generator<string, void> {
    if (messageBytes <= UNSPLIT_BYTES) {
      yield [...resultLine(parts, this.#response)].join('');
      return;
    }
    if (this.#sink.announceLine !== undefined) {
      // Converts twice, because keeping the text would take megabytes for each slow reader.
      let bytes = 0;
      for (const text of resultLine(parts, this.#response)) {
        bytes += Buffer.byteLength(text);
        yield '';
      }
      this.#sink.announceLine(bytes);
    }
    yield* resultLine(parts, this.#response);
  }

  get queuedBytes(): number {
    return this.#queue.queuedBytes;
  }

  onDrain(listener: () => void): void {
    this.#queue.onDrain(() => {
      if (!this.isEnded) listener();
    });
  }

  end(status: Status = Status.OK, message = ''): void {
    if (status === Status.OK) {
      if (!this.markEnded(status)) return;
      this.#begin(status, false);
      this.#queue.end();
    } else this.refuse(status, message);
  }

  override abandon(): void {
    this.#outputTimer?.cancel();
    this.#queue.close();
    super.abandon();
  }

  protected refuse(status: Status, message: string): void {
    if (!this.markEnded(status) || this.#queue.isClosed) return;
    this.#begin(status, false);
    this.#sink.announceFailure?.();
    this.#queue.push([errorLine(status, message)].values(), message.length);
    this.#queue.end();
  }

  #begin(status: Status, hasMessages: boolean): void {
    if (this.#begun) return;
    this.#begun = true;
    this.#sink.begin(status, hasMessages);
  }

  /** Ends the call with its connection, and without a word: part of a line may have been sent already. */
  #drop(status: Status, message: string): void {
    this.#queue.close();
    this.abort('cancelled', status, message);
    this.#sink.abort();
  }
}

function* resultLine(parts: readonly Uint8Array[], schema: MessageSchema): Generator<string, void> {
  yield '{"result":';
  yield* jsonChunks(parts, schema);
  yield '}\n';
}
