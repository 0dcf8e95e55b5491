/** The transport's end of a relay: a handler table that passes every call on to a `Dispatcher`. */

import { RequestMetadata } from '../grpc/metadata.ts';
import type { StreamCallImpl } from '../grpc/stream-call.ts';
import type { UnaryCallImpl } from '../grpc/unary-call.ts';
import { type CallContext, type Handler, type HandlerTable, Status } from '../handler.ts';
import type { Refusal, TransportEnv } from '../options.ts';
import type { Backlog } from './backlog.ts';
import { BatchReclaimer } from './batch-reclaimer.ts';
import { type Caller, CallerSlots } from './caller-slots.ts';
import { keep, type RecordChannel, type RecordListener } from './channel.ts';
import {
  ForwardedCall,
  ForwardedStream,
  ForwardedUnary,
  type ForwardingLink,
  type StreamSink,
  type UnarySink,
} from './forwarded-call.ts';
import { InputLoop } from './input-loop.ts';
import { cost, isPublic, Kind, type Method, TIMES_BYTES } from './protocol.ts';

export interface ForwarderOptions {
  readonly channel: RecordChannel;
  /** `methodsOf` the dispatcher's table. */
  readonly methods: readonly Method[];
  readonly backlog: Backlog;
  readonly env: Pick<TransportEnv, 'monotonicMs' | 'afterPoll'>;
  /** Requests beyond this backlog fail with UNAVAILABLE. At most 2 GiB. */
  readonly maxBacklogBytes: number;
  readonly onRefusal?: (refusal: Refusal) => void;
}

const THIS_THREAD: Caller = { peer: '', peerCommonName: '', metadata: new RequestMetadata([]) };
const NO_BYTES = new Uint8Array(0);

export class Forwarder implements RecordListener, ForwardingLink {
  /** For `createGrpcServer` only: these handlers rely on its calls. */
  readonly handlers: HandlerTable;
  /** For the same server. */
  readonly inputLoop: InputLoop;
  readonly channel: RecordChannel;
  readonly #options: ForwarderOptions;
  readonly #methodIndexes: ReadonlyMap<string, number>;
  readonly #callers = new CallerSlots((slot, caller) => this.writeCounted(Kind.CALLER, 0, slot, caller));
  readonly #calls: (ForwardedCall | null)[] = [];
  readonly #freeIds: number[] = [];
  readonly #reclaimer = new BatchReclaimer();
  #shared: Buffer[] = [];
  /** Copies, so that their batches can be freed. */
  readonly #kept = new Map<number, Buffer>();

  constructor(options: ForwarderOptions) {
    const { channel, methods } = options;
    this.#options = options;
    this.channel = channel;
    channel.listener = this;
    this.inputLoop = new InputLoop(options.env, () => channel.write(Kind.MARK, 0));
    this.#methodIndexes = new Map(methods.map(([path], index) => [path, index]));
    this.handlers = new Map(
      methods.flatMap(([path, kind], index) => (isPublic(path) ? [[path, this.#handler(index, kind)]] : [])),
    );
  }

  /** Whether the call was passed on, in which case the dispatcher's observer sees its end. */
  static hasForwarded(call: CallContext): boolean {
    return call.observerData instanceof ForwardedCall;
  }

  /**
   * Calls a unary method on this thread's own behalf.
   * @param deadlineMs what the handler sees as the call's deadline. Only the handler can act on it.
   */
  call(name: string, request: Uint8Array, sink: UnarySink, deadlineMs?: number): void {
    const refusal = this.refusal(THIS_THREAD.peer);
    if (refusal !== null) sink.fail(Status.UNAVAILABLE, refusal);
    else
      this.#open(this.#methodIndexes.get(name)!, new ForwardedUnary(this, null, sink), request, deadlineMs);
  }

  /** Opens a stream on this thread's own behalf. */
  openStream(name: string, sink: StreamSink): ForwardedStream {
    return this.#open(this.#methodIndexes.get(name)!, new ForwardedStream(this, null, sink), NO_BYTES);
  }

  #handler(method: number, kind: Handler['kind']): Handler {
    if (kind === 'unary') {
      return {
        kind,
        handle: (request, call: UnaryCallImpl) => {
          const refusal = this.refusal(call.peer);
          if (refusal !== null) call.fail(Status.UNAVAILABLE, refusal);
          else this.#open(method, new ForwardedUnary(this, call, call), request);
        },
      };
    }
    return {
      kind,
      open: (call: StreamCallImpl) => {
        const refusal = this.refusal(call.peer);
        if (refusal === null) return this.#open(method, new ForwardedStream(this, call, call), NO_BYTES);
        call.end(Status.UNAVAILABLE, refusal);
        return { onMessage() {}, onHalfClose() {} };
      },
    };
  }

  #open<Opened extends ForwardedCall>(
    method: number,
    forwarded: Opened,
    request: Uint8Array,
    deadlineMs = forwarded.call?.deadlineMs ?? Number.POSITIVE_INFINITY,
  ): Opened {
    const { channel } = this;
    const { call } = forwarded;
    forwarded.id = this.#freeIds.pop() ?? this.#calls.length;
    this.#calls[forwarded.id] = forwarded;
    const slot = this.#callers.slotOf(call ?? THIS_THREAD);
    const bytes = TIMES_BYTES + request.length;
    this.#options.backlog.add(cost(bytes));
    const at = channel.reserve(Kind.OPEN, forwarded.id, (method << 16) | slot, bytes);
    channel.batch.writeDoubleLE(call?.startedMs ?? 0, at);
    channel.batch.writeDoubleLE(deadlineMs, at + 8);
    channel.batch.set(request, at + TIMES_BYTES);
    this.inputLoop.countRequest(request.length);
    if (call !== null) {
      call.observerData = forwarded;
      call.onCancel((reason) => forwarded.cancel(reason));
    }
    return forwarded;
  }

  refusal(peer: string, isHeld = false): string | null {
    const { backlog, maxBacklogBytes, onRefusal } = this.#options;
    // A client can keep its streams paused, so what they hold must not shut out other calls. They get half
    // of the backlog.
    if ((isHeld ? 2 * backlog.heldBytes : backlog.bytes) < maxBacklogBytes) return null;
    onRefusal?.({ peer, reason: 'maxHeldRequestBytes' });
    return 'grpc: too many request bytes are waiting for the server';
  }

  writeCounted(kind: Kind, id: number, value: number, payload: Uint8Array): void {
    this.#options.backlog.add(cost(payload.length));
    this.channel.write(kind, id, value, payload);
    this.inputLoop.countRequest(payload.length);
  }

  onRecord(kind: Kind, id: number, value: number, batch: Buffer, start: number, end: number): void {
    if (kind === Kind.UNSHARE) this.#shared = [];
    else if (kind === Kind.MARK) this.inputLoop.onMarkReturned();
    else if (kind === Kind.SHARED_PART) this.#deliver(Kind.PART, id, 0, this.#shared[value]!);
    else if (kind === Kind.KEEP) this.#kept.set(value, Buffer.copyBytesFrom(batch, start, end - start));
    else if (kind === Kind.KEPT_PIECE) this.#deliver(Kind.PIECE, id, 0, this.#kept.get(value)!);
    else if (kind === Kind.FORGET) this.#kept.delete(value);
    else {
      const payload = keep(batch, start, end);
      // Any stream may hold a shared part, and this thread's own calls have no connection to ask.
      const isKnown = kind !== Kind.SHARE && this.#calls[id]!.call !== null;
      this.#reclaimer.lend(batch, payload, isKnown ? this.#calls[id]! : null);
      if (kind === Kind.SHARE) this.#shared.push(payload);
      else this.#deliver(kind, id, value, payload);
    }
  }

  onBatchStart(): void {
    this.#reclaimer.sweep();
  }

  onBatchEnd(batch: Buffer): void {
    this.#reclaimer.add(batch);
  }

  #deliver(kind: Kind, id: number, value: number, payload: Buffer): void {
    const forwarded = this.#calls[id]!;
    if (kind === Kind.REPLY || kind === Kind.END) {
      forwarded.isOpen = false;
      this.#calls[id] = null;
      this.#freeIds.push(id);
    }
    forwarded.receive(kind, value, payload);
  }
}
