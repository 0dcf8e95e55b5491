/**
 * The pipeline service, by which Quorate's own client makes many unary calls on one stream.
 *
 * It has no access rule and no limits of its own: each call goes to the handler that a stream of its own
 * would reach. Where such a call would be refused or have to wait, and when the member stops, the pipeline
 * takes no more. The client then sends the rest in the ordinary way.
 */
import {
  type HandlerTable,
  NestedCalls,
  type NestedSink,
  Status,
  type StreamCall,
  type StreamListener,
  type UnaryHandler,
} from '@quorate/grpc-server';
import { pipeline, RecordKind, readRecords } from '@quorate/proto';
import { ReplyWriter } from './reply-writer.ts';

/** The table for `createGrpcServer`, in the thread that has the connection. */
export function withPipeline(handlers: HandlerTable): HandlerTable {
  const targets = pipeline.methods.map((path) => handlers.get(path) as UnaryHandler);
  return new Map(handlers).set(pipeline.path, {
    kind: 'stream',
    open: (call) => new PipelineStream(call, targets),
  });
}

class PipelineStream implements StreamListener, NestedSink {
  readonly #stream: StreamCall;
  readonly #targets: readonly UnaryHandler[];
  readonly #calls: NestedCalls;
  readonly #replyWriter: ReplyWriter;
  /** That of the last call that was taken. */
  #lastId = 0;
  #phase: 'open' | 'closing' | 'ended' = 'open';

  constructor(stream: StreamCall, targets: readonly UnaryHandler[]) {
    this.#stream = stream;
    this.#targets = targets;
    this.#calls = new NestedCalls(stream, this);
    this.#replyWriter = new ReplyWriter(stream, this.#calls, () => this.#endIfDone());
    stream.onCancel(() => this.#release());
    this.#replyWriter.add(RecordKind.READY, 0);
    if (this.#calls.isGoingAway) this.#close();
  }

  onMessage(message: Uint8Array): void {
    const isValid = message.length <= pipeline.maxMessageBytes && readRecords(message, this.#onRecord);
    if (!isValid) this.#reject();
    this.#replyWriter.flush();
  }

  onHalfClose(): void {
    this.#close();
  }

  onGoaway(): void {
    this.#close();
  }

  reply(id: number, parts: readonly Uint8Array[], bytes: number, onSent: (() => void) | undefined): void {
    this.#replyWriter.reply(id, parts, bytes, onSent);
  }

  fail(id: number, status: Status, message: string): void {
    const text = Buffer.from(message).subarray(0, pipeline.maxPayloadBytes);
    this.#replyWriter.add(RecordKind.FAIL, id, status, [text], text.length);
  }

  readonly #onRecord = (
    kind: number,
    id: number,
    value: number,
    payload: Uint8Array,
    method: number,
  ): void => {
    if (this.#phase === 'ended') return;
    if (kind === RecordKind.CANCEL) {
      this.#calls.cancel(id);
      this.#replyWriter.drop(id);
      return;
    }
    const handler = this.#targets[method];
    if (kind !== RecordKind.CALL || handler === undefined || id <= this.#lastId) this.#reject();
    else if (this.#phase === 'open') {
      const timeoutMs = value === 0 ? Number.POSITIVE_INFINITY : value;
      // Handlers get a Buffer from every other transport too.
      const request = Buffer.from(payload.buffer, payload.byteOffset, payload.length);
      const previousId = this.#lastId;
      // First, so that it is never reported as not taken while its handler runs.
      this.#lastId = id;
      if (this.#calls.start(id, pipeline.methods[method]!, handler, request, timeoutMs)) return;
      this.#lastId = previousId;
      this.#close();
    }
  };

  #close(): void {
    if (this.#phase !== 'open') return;
    this.#phase = 'closing';
    this.#replyWriter.add(RecordKind.CLOSING, this.#lastId);
  }

  #endIfDone(): void {
    if (this.#phase !== 'closing' || this.#calls.open.size > 0) return;
    this.#phase = 'ended';
    this.#stream.end();
  }

  #reject(): void {
    this.#release();
    this.#stream.end(Status.INTERNAL, 'the pipeline got a malformed message');
  }

  #release(): void {
    this.#phase = 'ended';
    this.#calls.cancelAll();
    this.#replyWriter.close();
  }
}
