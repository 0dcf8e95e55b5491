/**
 * A FIFO queue of messages for one connection, bounded in bytes.
 *
 * Messages that do not fit are dropped, which raft tolerates. Votes and heartbeats first evict the oldest
 * heartbeats, since a newer heartbeat supersedes them. An empty queue takes a message of any size, which
 * could otherwise never be sent.
 */
import { FRAME_HEADER_BYTES, messageBytes } from './frames.ts';
import type { MessageKind, OutgoingMessage } from './network.ts';

interface QueuedMessage {
  readonly kind: MessageKind;
  readonly message: OutgoingMessage;
}

export class SendQueue {
  readonly #maxBytes: number;
  #waiting: QueuedMessage[] = [];
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** @returns how many messages were dropped, this one or older ones */
  push(kind: MessageKind, message: OutgoingMessage): number {
    let dropped = 0;
    if (kind !== 'append') {
      for (let at = 0; at < this.#waiting.length && this.#bytes + cost(message) > this.#maxBytes;) {
        const older = this.#waiting[at]!;
        if (older.kind !== 'heartbeat') {
          at++;
          continue;
        }
        this.#waiting.splice(at, 1);
        this.#bytes -= cost(older.message);
        dropped++;
      }
    }
    if (!this.isEmpty && this.#bytes + cost(message) > this.#maxBytes) return dropped + 1;
    this.#waiting.push({ kind, message });
    this.#bytes += cost(message);
    return dropped;
  }

  /** The oldest messages, as many as fit into `maxBytes` but at least one. */
  take(maxBytes: number): OutgoingMessage[] {
    let count = 0;
    let bytes = 0;
    while (count < this.#waiting.length) {
      const next = cost(this.#waiting[count]!.message);
      if (count > 0 && bytes + next > maxBytes) break;
      bytes += next;
      count++;
    }
    const taken = count === this.#waiting.length ? this.#waiting : this.#waiting.slice(0, count);
    this.#waiting = count === this.#waiting.length ? [] : this.#waiting.slice(count);
    this.#bytes -= bytes;
    return taken.map(({ message }) => message);
  }

  /** @returns how many messages there were */
  clear(): number {
    const count = this.#waiting.length;
    this.#waiting = [];
    this.#bytes = 0;
    return count;
  }
}

function cost(message: OutgoingMessage): number {
  return FRAME_HEADER_BYTES + messageBytes(message);
}
