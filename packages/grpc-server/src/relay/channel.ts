/**
 * An ordered link between two threads, for binary records and for occasional objects.
 *
 * A message to a port costs microseconds and wakes a thread, so the records of one turn travel as one batch.
 * Small batches go into a `Mailbox`, and only the first rings. So the busier the receiver, the fewer messages
 * it gets, however short the sender's turns are.
 */

import type { Transferable } from 'node:worker_threads';
import type { InputBudget } from '../input-budget.ts';
import { isPinning } from '../unpinned.ts';
import { Mailbox } from './mailbox.ts';
import type { Kind } from './protocol.ts';

/** A batch in a message begins with the offset at which its records end. */
const PREFIX_BYTES = 4;
/** Kind, id, value and payload length. */
const HEADER_BYTES = 13;
/** A full batch leaves before the turn ends. A larger record gets a batch of its own. */
const BATCH_BYTES = 256 * 1024;
/** A shorter batch is sent as a copy, so that its buffer can be used again. */
const MIN_MOVED_BYTES = BATCH_BYTES / 4;
/** For a longer batch, the copy out of the mailbox costs more than a message. */
const MAX_MAILED_BYTES = 16 * 1024;

const NO_ROOM = Buffer.alloc(0);
/** The message that announces batches in the mailbox. */
const BELL = 0;

/** Besides objects: a batch, the memory of the sender's mailbox, or the bell. */
type Signal = ArrayBuffer | SharedArrayBuffer | typeof BELL;

export interface RecordListener {
  /** The payload is `batch[start, end)`. Use `keep` to hold on to it. */
  onRecord(kind: Kind, id: number, value: number, batch: Buffer, start: number, end: number): void;
  /** @param view of the batch, to read numbers with */
  onBatchStart?(view: DataView): void;
  onBatchEnd(batch: Buffer): void;
  /** The last chance to write in a turn that has written. */
  onTurnEnd?(): void;
}

interface Port {
  postMessage(message: unknown): void;
  postMessage(message: unknown, transfer: Transferable[]): void;
}

/** The part of a channel that carries records. */
export type RecordChannel = Pick<
  Channel,
  'batch' | 'flush' | 'listener' | 'reserve' | 'write' | 'writeParts'
>;

export class Channel<Sent extends object = never, Received = unknown> {
  /** The batch being written. `reserve` may replace it. */
  batch = NO_ROOM;
  /** Set both in the turn that creates the channel. */
  listener: RecordListener | null = null;
  onObject: ((message: Received) => void) | null = null;
  readonly #port: Port;
  readonly #afterPoll: (callback: () => void) => void;
  /** Of `batch`. Buffer's own methods for numbers are several times slower. */
  #view = new DataView(NO_ROOM.buffer);
  #length = PREFIX_BYTES;
  #isScheduled = false;
  #outbox: Mailbox | null = null;
  #inbox: Mailbox | null = null;
  #hasMail = false;
  #hasTakenInTurn = false;

  /**
   * @param port a `MessagePort` or a `Worker`
   * @param budget spreads a backlog of received batches over turns
   */
  constructor(
    port: Port & {
      on(event: 'message', listener: (message: Signal | Received) => void): unknown;
    },
    afterPoll: (callback: () => void) => void,
    budget?: InputBudget,
  ) {
    this.#port = port;
    this.#afterPoll = afterPoll;
    const receive = (message: Signal | Received): void => this.#receive(message);
    port.on('message', budget === undefined ? receive : paced(budget, receive));
  }

  /** Adds a record. @returns the offset in `batch` at which the caller must write the payload at once */
  reserve(kind: Kind, id: number, value: number, payloadBytes: number): number {
    const bytes = HEADER_BYTES + payloadBytes;
    if (this.#length + bytes > this.batch.length) {
      this.flush();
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
  post(message: Sent, transfer: Transferable[] = []): void {
    this.flush();
    this.#post(message, transfer);
  }

  readonly #endTurn = (): void => {
    this.listener?.onTurnEnd?.();
    this.#isScheduled = false;
    this.flush();
  };

  /** Sends the records written so far, before the turn ends. */
  flush(): void {
    const length = this.#length;
    if (length === PREFIX_BYTES) return;
    if (length > MAX_MAILED_BYTES || !this.#mail(length)) this.#postBatch(length);
    // Last, so that a failed allocation loses no records.
    this.#length = PREFIX_BYTES;
  }

  #postBatch(length: number): void {
    const isShort = length < MIN_MOVED_BYTES;
    this.batch.writeUInt32LE(length, 0);
    const message = isShort ? this.batch.buffer.slice(0, length) : this.batch.buffer;
    if (!isShort) this.batch = NO_ROOM;
    this.#post(message, [message]);
  }

  /** Returns whether the mailbox took the batch. */
  #mail(length: number): boolean {
    if (this.#outbox === null) {
      this.#outbox = new Mailbox();
      this.#port.postMessage(this.#outbox.memory);
    }
    const place = this.#outbox.add(this.batch, PREFIX_BYTES, length);
    if (place === 'first') this.#port.postMessage(BELL);
    return place !== 'refused';
  }

  #post(message: Sent | ArrayBuffer, transfer: Transferable[]): void {
    this.#outbox?.seal();
    this.#port.postMessage(message, transfer);
  }

  #receive(message: Signal | Received): void {
    if (message === BELL) {
      this.#hasMail = true;
      this.#takeMailOncePerTurn();
      return;
    }
    // It was sent before this message.
    if (this.#hasMail) this.#takeMail();
    if (message instanceof ArrayBuffer) {
      const batch = Buffer.from(message);
      this.#read(batch, PREFIX_BYTES, batch.readUInt32LE(0));
    } else if (message instanceof SharedArrayBuffer) this.#inbox = new Mailbox(message);
    else this.onObject?.(message);
  }

  /** A port delivers up to 1,000 messages in a row. So many mailboxes would hold up timers for seconds. */
  #takeMailOncePerTurn(): void {
    if (!this.#hasMail || this.#hasTakenInTurn) return;
    this.#hasTakenInTurn = true;
    this.#afterPoll(() => {
      this.#hasTakenInTurn = false;
      this.#takeMailOncePerTurn();
    });
    this.#takeMail();
  }

  #takeMail(): void {
    this.#hasMail = false;
    for (const batch of this.#inbox!.take()) this.#read(batch, 0, batch.length);
  }

  #read(batch: Buffer, from: number, to: number): void {
    const listener = this.listener!;
    const view = new DataView(batch.buffer, batch.byteOffset, to);
    listener.onBatchStart?.(view);
    for (let at = from; at < to;) {
      const start = at + HEADER_BYTES;
      const end = start + view.getUint32(at + 9, true);
      const id = view.getUint32(at + 1, true);
      listener.onRecord(batch[at] as Kind, id, view.getUint32(at + 5, true), batch, start, end);
      at = end;
    }
    listener.onBatchEnd(batch);
  }
}

/**
 * Passes messages on in order. Only batches use the budget, since the mailbox is taken once a turn anyway.
 */
function paced<Message>(
  budget: InputBudget,
  receive: (message: Message) => void,
): (message: Message) => void {
  const queue: Message[] = [];
  const receiveNext = (): void => receive(queue.shift()!);
  return (message) => {
    if (queue.length === 0 && (!(message instanceof ArrayBuffer) || budget.hasTime())) receive(message);
    else {
      queue.push(message);
      budget.wait(receiveNext);
    }
  };
}

/** A payload that outlasts the turn: a small one is copied, so that it does not pin a large batch. */
export function keep(batch: Buffer, start: number, end: number): Buffer {
  const payload = batch.subarray(start, end);
  const isCopied = batch.length > Buffer.poolSize && isPinning(payload.length, batch.length);
  return isCopied ? Buffer.from(payload) : payload;
}
