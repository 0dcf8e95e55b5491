/**
 * One stream of Quorate's pipeline service, which carries many unary calls.
 *
 *     opening ──READY──▶ open ──(too old, or CLOSING)──▶ closing ──(last answer)──▶ ended
 *
 * No call is sent before the server's READY, so a server or proxy without the service never gets one.
 */
import { GrpcStatus, pipeline, RecordKind, RecordWriter, readRecords } from '@quorate/proto';
import { toText } from '../base/bytes.ts';
import { type ClientError, connectionFailed, fromStatus, localError } from '../base/errors.ts';
import type { CallHead, ChannelStream } from '../rpc/transport.ts';
import type { ChannelCall } from './channel-call.ts';
import type { GrpcConnection } from './connection.ts';

/** An unused pipeline ends after one or two ticks, since an open stream keeps the program running. */
const TICK_MS = 100;
/** Proxies end a stream after 15 s or more, and balance and drain their backends only between streams. */
const MAX_AGE_TICKS = 100;
const MAX_TIMEOUT_MS = 2 ** 32 - 1;

/**
 * Why a pipeline takes no more calls.
 * - `spent`: it is unused or old, and another may follow at once.
 * - `unavailable`: the server is busy, stopping or gone.
 * - `unsupported`: the server or a proxy lacks the service.
 */
export type PipelineEnd = 'spent' | 'unavailable' | 'unsupported';

export class CallPipeline {
  readonly head: CallHead;
  /** Set by whoever has a call for it, also while it is opening. */
  isWanted = true;
  #phase: 'opening' | 'open' | 'closing' | 'ended' = 'opening';
  readonly #connection: GrpcConnection;
  readonly #maxReceiveBytes: number;
  readonly #onEnd: (end: PipelineEnd) => void;
  readonly #stream: ChannelStream;
  readonly #records = new RecordWriter();
  readonly #calls = new Map<number, ChannelCall>();
  /** The parts so far of long responses, by id. */
  readonly #partial = new Map<number, { readonly parts: Uint8Array[]; bytes: number }>();
  readonly #ticker: NodeJS.Timeout;
  #ticks = 0;
  #lastId = 0;

  /** @param onEnd is called once, when it stops taking calls */
  constructor(
    connection: GrpcConnection,
    head: CallHead,
    maxReceiveBytes: number,
    onEnd: (end: PipelineEnd) => void,
  ) {
    this.#connection = connection;
    this.head = { ...head, deadline: Number.POSITIVE_INFINITY };
    this.#maxReceiveBytes = maxReceiveBytes;
    this.#onEnd = onEnd;
    const listener = {
      onMessage: (message: Uint8Array) => this.#onMessage(message),
      onEnd: (error: ClientError | null) => this.#onStreamEnd(error),
    };
    this.#stream = connection.stream(
      { path: pipeline.path, requestStream: true },
      this.head,
      listener,
      false,
    );
    this.#ticker = setInterval(() => this.#tick(), TICK_MS).unref();
  }

  get isOpen(): boolean {
    return this.#phase === 'open';
  }

  /** The call leaves with the next `flush`. @param method its position in `pipeline.methods` */
  add(call: ChannelCall, method: number, now: number): void {
    const leftMs = Math.max(1, Math.ceil(call.head.deadline - now));
    call.id = ++this.#lastId;
    call.carrier = this;
    this.#calls.set(call.id, call);
    const { request } = call;
    this.#records.add(
      RecordKind.CALL,
      call.id,
      leftMs > MAX_TIMEOUT_MS ? 0 : leftMs,
      [request],
      request.length,
      method,
    );
    if (this.#records.length >= pipeline.fullMessageBytes) this.flush();
  }

  flush(): void {
    if (this.#records.length > 0 && this.#phase !== 'ended') this.#stream.send(this.#records.take());
  }

  cancel({ id }: ChannelCall): void {
    this.#forget(id);
    if (this.#records.length === 0) queueMicrotask(() => this.flush());
    this.#records.add(RecordKind.CANCEL, id, 0, [], 0);
    if (this.#records.length >= pipeline.fullMessageBytes) this.flush();
    this.#endIfDone();
  }

  /** Takes no more calls, and ends once it has none. */
  close(end: PipelineEnd): void {
    if (this.#phase === 'closing' || this.#phase === 'ended') return;
    this.#phase = 'closing';
    clearInterval(this.#ticker);
    this.#onEnd(end);
    this.#endIfDone();
  }

  #tick(): void {
    if (++this.#ticks >= MAX_AGE_TICKS || !(this.isWanted || this.#calls.size > 0)) this.close('spent');
    this.isWanted = false;
  }

  #endIfDone(): void {
    if (this.#phase !== 'closing' || this.#calls.size > 0) return;
    this.#phase = 'ended';
    this.#stream.cancel();
  }

  #onMessage(message: Uint8Array): void {
    if (!readRecords(message, this.#onRecord) || this.#phase === 'opening')
      this.#onStreamEnd(localError('BAD_RESPONSE', 'the pipeline got a malformed message'));
    this.#endIfDone();
  }

  readonly #onRecord = (kind: number, id: number, value: number, payload: Uint8Array): void => {
    if (kind === RecordKind.REPLY && this.#partial.size === 0) this.#forget(id)?.onResponse(payload);
    else if (kind === RecordKind.REPLY || kind === RecordKind.PART)
      this.#onPart(id, payload, kind === RecordKind.REPLY);
    else if (kind === RecordKind.FAIL) this.#forget(id)?.onError(fromStatus(value, toText(payload)));
    else if (kind === RecordKind.CLOSING) this.#onClosing(id);
    else if (kind === RecordKind.READY && this.#phase === 'opening') this.#phase = 'open';
  };

  #onPart(id: number, payload: Uint8Array, isLast: boolean): void {
    const call = this.#calls.get(id);
    if (call === undefined) return;
    const response = this.#partial.get(id) ?? { parts: [], bytes: 0 };
    this.#partial.set(id, response);
    response.parts.push(payload);
    response.bytes += payload.length;
    if (response.bytes > this.#maxReceiveBytes) {
      this.cancel(call);
      const text = `Received message larger than max (${response.bytes} vs ${this.#maxReceiveBytes})`;
      call.onError(fromStatus(GrpcStatus.RESOURCE_EXHAUSTED, text));
    } else if (isLast) this.#forget(id)!.onResponse(Buffer.concat(response.parts));
  }

  #onClosing(lastTakenId: number): void {
    this.close('unavailable');
    const untaken = [...this.#calls.keys()].filter((id) => id > lastTakenId);
    if (untaken.length === 0) return;
    const error = connectionFailed([
      { endpoint: this.#connection.name, reason: 'the server is busy or stopping' },
    ]);
    for (const id of untaken) this.#forget(id)?.onError(error);
  }

  #onStreamEnd(error: ClientError | null): void {
    const lacksService = this.#phase === 'opening' && error?.status !== 'UNAVAILABLE';
    this.close(lacksService ? 'unsupported' : 'unavailable');
    if (this.#calls.size === 0) return;
    // Whatever the status says, it is not about these calls, which may have run.
    const loss = localError(
      'CONNECTION_LOST',
      error?.message ?? 'the server ended the stream',
      error ?? undefined,
    );
    for (const id of this.#calls.keys()) this.#forget(id)?.onError(loss);
    this.#endIfDone();
  }

  #forget(id: number): ChannelCall | undefined {
    const call = this.#calls.get(id);
    this.#calls.delete(id);
    if (this.#partial.size > 0) this.#partial.delete(id);
    return call;
  }
}
