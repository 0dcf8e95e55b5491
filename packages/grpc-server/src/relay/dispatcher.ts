/** The handlers' end of a relay: turns a `Forwarder`'s records into calls. */

import { RequestMetadata } from '../grpc/metadata.ts';
import type { Handler, HandlerTable, Status } from '../handler.ts';
import { HeaderField } from '../hpack/header-field.ts';
import { defaultLimits, type Limits } from '../limits.ts';
import type { CallObserver, TransportEnv } from '../options.ts';
import type { Backlog } from './backlog.ts';
import type { Caller } from './caller-slots.ts';
import { keep, type RecordChannel, type RecordListener } from './channel.ts';
import { ChunkReclaimer } from './chunk-reclaimer.ts';
import {
  type DispatchedCall,
  DispatchedStream,
  DispatchedUnary,
  type DispatchLink,
} from './dispatched-call.ts';
import { HotParts } from './hot-parts.ts';
import { type CallerJson, cost, fromJson, isPublic, Kind, TIMES_BYTES } from './protocol.ts';

/** Of all large responses together, besides the first of each. Copying them takes some milliseconds. */
const PIECES_PER_TURN = 8;
const ALWAYS_PUSHED_BYTES = 8 * 1024;
const MAX_PUSHED_BYTES = 64 * 1024;
/** In between, a response is pushed if one like it for every unary call would add up to no more. */
const MAX_CROWD_BYTES = 16 * 1024 * 1024;

export interface DispatcherOptions {
  readonly channel: RecordChannel;
  /** Names without a leading slash can be called by the forwarder's thread, and not by its clients. */
  readonly handlers: HandlerTable;
  readonly backlog: Backlog;
  /** Those of the forwarder's transport. */
  readonly limits?: Partial<Limits> | undefined;
  readonly env: Pick<TransportEnv, 'monotonicMs' | 'afterPoll' | 'setTimer'>;
  /** Sees the end of each client's call, with the `observerData` that its handler set. */
  readonly observer?: Pick<CallObserver, 'callEnded'>;
}

export class Dispatcher implements RecordListener, DispatchLink {
  readonly channel: RecordChannel;
  readonly backlog: Backlog;
  readonly hotParts: HotParts;
  readonly offeredByPeer = new Map<string, number>();
  readonly connectionQueueBytes: number;
  readonly #options: DispatcherOptions;
  readonly #methods: readonly { readonly path: string; readonly handler: Handler }[];
  readonly #callers = new Map<number, Caller>();
  readonly #calls: (DispatchedCall | null)[] = [];
  /** Calls with more pieces to send. They alternate, so that a short response is not behind a long one. */
  readonly #sending: DispatchedUnary[] = [];
  /** A call that has ended counts until the end of the turn, since its response is still in the channel. */
  #unaryCalls = 0;
  #endedUnaryCalls = 0;
  /** The parts sent in this turn, and their indexes in the forwarder's table. */
  #shared: Map<Uint8Array, number> | null = null;
  /** Of the current batch. The backlog is shared, so it is updated once for all its records. */
  #takenBytes = 0;
  /** Whether a handler may keep bytes of the current batch. A unary one may not. */
  #isBatchKept = false;
  #batchView: DataView | null = null;
  readonly #reclaimer: ChunkReclaimer;

  constructor(options: DispatcherOptions) {
    this.#options = options;
    this.channel = options.channel;
    this.backlog = options.backlog;
    this.connectionQueueBytes = options.limits?.connectionQueueBytes ?? defaultLimits.connectionQueueBytes;
    this.hotParts = new HotParts(options.channel, options.env);
    this.#methods = [...options.handlers].map(([path, handler]) => ({ path, handler }));
    this.#reclaimer = new ChunkReclaimer((callback) => options.env.afterPoll(callback));
    this.channel.listener = this;
  }

  /** Cancels every call, because the forwarder is gone. */
  close(): void {
    for (const call of this.#calls) call?.cancel('cancelled');
    this.hotParts.close();
  }

  onBatchStart(view: DataView): void {
    this.#batchView = view;
  }

  onRecord(kind: Kind, id: number, value: number, batch: Buffer, start: number, end: number): void {
    if (kind === Kind.OPEN || kind === Kind.MESSAGE || kind === Kind.CALLER)
      this.#takenBytes += cost(end - start);
    if (kind === Kind.MESSAGE) this.#isBatchKept = true;
    if (kind === Kind.OPEN) this.#open(id, value, batch, start, end);
    else if (kind === Kind.CALLER) this.#callers.set(value, decodeCaller(batch.subarray(start, end)));
    else if (kind === Kind.CANCEL) this.#calls[id]?.cancel(value === 1 ? 'deadline' : 'cancelled');
    else if (kind === Kind.MARK) this.#returnMark();
    else this.#calls[id]?.receive(kind, value, keep(batch, start, end));
  }

  /** At once, so that the forwarder reads more while this thread handles the rest. */
  #returnMark(): void {
    this.channel.write(Kind.MARK, 0);
    this.channel.flush();
  }

  onBatchEnd(batch: Buffer): void {
    if (!this.#isBatchKept) this.#reclaimer.add(batch);
    this.#isBatchKept = false;
    this.#batchView = null;
    this.backlog.remove(this.#takenBytes);
    this.#takenBytes = 0;
  }

  #open(id: number, value: number, batch: Buffer, start: number, end: number): void {
    const { path, handler } = this.#methods[value >>> 16]!;
    const caller = this.#callers.get(value & 0xffff)!;
    const startedMs = this.#batchView!.getFloat64(start, true);
    const deadlineMs = this.#batchView!.getFloat64(start + 8, true);
    if (handler.kind === 'unary') {
      const call = new DispatchedUnary(this, id, path, caller, startedMs, deadlineMs);
      this.#calls[id] = call;
      this.#unaryCalls++;
      handler.handle(batch.subarray(start + TIMES_BYTES, end), call);
    } else {
      const call = new DispatchedStream(this, id, path, caller, startedMs, deadlineMs);
      this.#calls[id] = call;
      call.listener = handler.open(call);
    }
  }

  mayPush(bytes: number): boolean {
    if (bytes <= ALWAYS_PUSHED_BYTES) return true;
    return bytes <= MAX_PUSHED_BYTES && bytes * this.#unaryCalls <= MAX_CROWD_BYTES;
  }

  share(part: Uint8Array): number {
    this.#shared ??= new Map();
    let index = this.#shared.get(part);
    if (index === undefined) {
      index = this.#shared.size;
      this.#shared.set(part, index);
      this.channel.write(Kind.SHARE, 0, 0, part);
    }
    return index;
  }

  sendRest(call: DispatchedUnary): void {
    if (this.#sending.push(call) === 1) this.#options.env.afterPoll(this.#sendPieces);
  }

  readonly #sendPieces = (): void => {
    const sending = this.#sending;
    for (let count = 0; count < PIECES_PER_TURN && sending.length > 0; count++) {
      const call = sending.shift()!;
      if (call.sendPiece()) sending.push(call);
    }
    this.channel.flush();
    if (sending.length > 0) this.#options.env.afterPoll(this.#sendPieces);
  };

  onTurnEnd(): void {
    if (this.#shared !== null) this.channel.write(Kind.UNSHARE, 0);
    this.#shared = null;
    this.#unaryCalls -= this.#endedUnaryCalls;
    this.#endedUnaryCalls = 0;
  }

  observeEnd(call: DispatchedCall, status: Status): void {
    const { observer, env } = this.#options;
    if (isPublic(call.path))
      observer?.callEnded?.(call.path, status, env.monotonicMs() - call.startedMs, call);
  }

  release(id: number): void {
    if (this.#calls[id] instanceof DispatchedUnary) this.#endedUnaryCalls++;
    this.#calls[id] = null;
  }
}

function decodeCaller(bytes: Buffer): Caller {
  const [peer, peerCommonName, entries] = fromJson<CallerJson>(bytes);
  const fields = entries.map(([name, value]) => new HeaderField(name, value));
  return { peer, peerCommonName, metadata: new RequestMetadata(fields) };
}
