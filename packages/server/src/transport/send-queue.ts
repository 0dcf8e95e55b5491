/**
 * A FIFO queue of messages for one connection, bounded in bytes.
 *
 * Messages that do not fit are dropped, which raft tolerates. An empty queue takes a message of any size,
 * which could otherwise never be sent.
 */
import { FRAME_HEADER_BYTES, messageBytes } from './frames.ts';
import type { OutgoingMessage } from './network.ts';

export class SendQueue {
  readonly #maxBytes: number;
  #waiting: OutgoingMessage[] = [];
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0;
  }

  /** @returns false if the message was dropped */
  push(message: OutgoingMessage): boolean {
    if (!this.isEmpty && this.#bytes + cost(message) > this.#maxBytes) return false;
    this.#waiting.push(message);
    this.#bytes += cost(message);
    return true;
  }

  /** The oldest messages, as many as fit into `maxBytes` but at least one. */
  take(maxBytes: number): OutgoingMessage[] {
    let count = 0;
    let bytes = 0;
    while (count < this.#waiting.length) {
      const next = cost(this.#waiting[count]!);
      if (count > 0 && bytes + next > maxBytes) break;
      bytes += next;
      count++;
    }
    this.#bytes -= bytes;
    return this.#waiting.splice(0, count);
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
