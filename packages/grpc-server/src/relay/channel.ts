/**
 * An ordered link between two threads, for binary records and for occasional objects.
 *
 * A message to a port costs microseconds and wakes a thread, so the records of one turn travel as one.
 */

import type { MessagePort, Transferable } from 'node:worker_threads';
import { isPinning } from '../unpinned.ts';
import type { Kind } from './protocol.ts';

/** A batch begins with the offset at which its records end. */
const PREFIX_BYTES = 4;
/** Kind, id, value and payload length. */
const HEADER_BYTES = 13;
/** A full batch leaves before the turn ends. A larger record gets a batch of its own. */
const BATCH_BYTES = 256 * 1024;
/** A shorter batch is sent as a copy, so that its buffer can be used again. */
const MIN_MOVED_BYTES = BATCH_BYTES / 4;

const NO_ROOM = Buffer.alloc(0);

export interface RecordListener {
  /** The payload is `batch[start, end)`. Use `keep` to hold on to it. */
  onRecord(kind: Kind, id: number, value: number, batch: Buffer, start: number, end: number): void;
  onBatchStart?(): void;
  onBatchEnd(batch: Buffer): void;
  /** The last chance to write in a turn that has written. */
  onTurnEnd?(): void;
}

/** The part of a channel that carries records. */
export type RecordChannel = Pick<Channel, 'batch' | 'listener' | 'reserve' | 'write' | 'writeParts'>;

export class Channel<Sent extends object = never, Received = unknown> {
  /** The batch being written. `reserve` may replace it. */
  batch = NO_ROOM;
  /** Set both in the turn that creates the channel. */
  listener: RecordListener | null = null;
  onObject: ((message: Received) => void) | null = null;
  readonly #port: Pick<MessagePort, 'postMessage'>;
  readonly #afterPoll: (callback: () => void) => void;
  /** Of `batch`. Buffer's own methods for numbers are several times slower. */
  #view = new DataView(NO_ROOM.buffer);
  #length = PREFIX_BYTES;
  #isScheduled = false;

  /** @param port a `MessagePort` or a `Worker` */
  constructor(
    port: Pick<MessagePort, 'postMessage'> & {
      on(event: 'message', listener: (message: ArrayBuffer | Received) => void): unknown;
    },
    afterPoll: (callback: () => void) => void,
  ) {
    this.#port = port;
    this.#afterPoll = afterPoll;
    port.on('message', (message) => {
      if (message instanceof ArrayBuffer) this.#read(Buffer.from(message));
      else this.onObject?.(message);
    });
  }

  /** Adds a record. @returns the offset in `batch` at which the caller must write the payload at once */
  reserve(kind: Kind, id: number, value: number, payloadBytes: number): number {
    const bytes = HEADER_BYTES + payloadBytes;
    if (this.#length + bytes > this.batch.length) {
      this.#flush();
      const needed = Math.max(PREFIX_BYTES + bytes, BATCH_BYTES);
      if (needed > this.batch.length) {
        this.batch = Buffer.allocUnsafeSlow(needed);
        this.#view = new DataView(this.batch.buffer);
      }
    }
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      this.#afterPoll(this.#endTurn);
    }
    const view = this.#view;
    const at = this.#length;
    view.setUint8(at, kind);
    view.setUint32(at + 1, id, true);
    view.setUint32(at + 5, value, true);
    view.setUint32(at + 9, payloadBytes, true);
    this.#length += bytes;
    return at + HEADER_BYTES;
  }

  /** Adds a record with a copy of `payload`. */
  write(kind: Kind, id: number, value = 0, payload?: Uint8Array): void {
    const at = this.reserve(kind, id, value, payload?.length ?? 0);
    if (payload !== undefined) this.batch.set(payload, at);
  }

  /** Adds a record whose payload is `parts`, which have `bytes` in all. */
  writeParts(kind: Kind, id: number, parts: readonly Uint8Array[], bytes: number): void {
    let at = this.reserve(kind, id, 0, bytes);
    for (const part of parts) {
      this.batch.set(part, at);
      at += part.length;
    }
  }

  /** Sends an object now, after the records written so far. @throws what `postMessage` does */
  post(message: Sent, transfer: readonly Transferable[] = []): void {
    this.#flush();
    this.#port.postMessage(message, transfer);
  }

  readonly #endTurn = (): void => {
    this.listener?.onTurnEnd?.();
    this.#isScheduled = false;
    this.#flush();
  };

  #flush(): void {
    const length = this.#length;
    if (length === PREFIX_BYTES) return;
    this.batch.writeUInt32LE(length, 0);
    const { buffer } = this.batch;
    const message = length < MIN_MOVED_BYTES ? buffer.slice(0, length) : buffer;
    if (message === buffer) this.batch = NO_ROOM;
    this.#length = PREFIX_BYTES;
    this.#port.postMessage(message, [message]);
  }

  #read(batch: Buffer): void {
    const listener = this.listener!;
    const length = batch.readUInt32LE(0);
    listener.onBatchStart?.();
    for (let at = PREFIX_BYTES; at < length; ) {
      const start = at + HEADER_BYTES;
      const end = start + batch.readUInt32LE(at + 9);
      const id = batch.readUInt32LE(at + 1);
      listener.onRecord(batch[at] as Kind, id, batch.readUInt32LE(at + 5), batch, start, end);
      at = end;
    }
    listener.onBatchEnd(batch);
  }
}

/** A payload that outlasts the turn: a small one is copied, so that it does not pin a large batch. */
export function keep(batch: Buffer, start: number, end: number): Buffer {
  const payload = batch.subarray(start, end);
  const isCopied = batch.length > Buffer.poolSize && isPinning(payload.length, batch.length);
  return isCopied ? Buffer.from(payload) : payload;
}
