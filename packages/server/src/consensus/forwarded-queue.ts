/**
 * The proposals that followers have passed on, until raft has room for them. Raft would drop them silently,
 * and their members notice a loss only if the leader changes.
 */
import type { Message, RawNode } from '@quorate/raft';

/** What a follower forwards before it sees some of it applied. The transport queues twice as much. */
export const FORWARD_WINDOW_BYTES = 16 * 1024 * 1024;
/** There may be several followers, and each opens its window anew when it has lost messages. */
const MAX_QUEUED_BYTES = 8 * FORWARD_WINDOW_BYTES;
/** What a queued entry takes apart from its data, so that empty ones are bounded too. */
const ENTRY_OVERHEAD_BYTES = 200;

export class ForwardedQueue {
  readonly #messages: Message[] = [];
  #count = 0;
  #bytes = 0;
  #isBlocked = false;

  /** Whether the last `drain` had to leave something. */
  get isBlocked(): boolean {
    return this.#isBlocked;
  }

  /** Of the entries. */
  get count(): number {
    return this.#count;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Drops the message if the queue is full. */
  add(message: Message): void {
    const isFull = this.#bytes + ENTRY_OVERHEAD_BYTES * this.#count >= MAX_QUEUED_BYTES;
    if (isFull || message.entries.length === 0) return;
    this.#messages.push(message);
    this.#count += message.entries.length;
    this.#bytes += bytesOf(message);
  }

  /** Passes messages to `step`, oldest first, while `node` has room. */
  drain(node: RawNode, step: (message: Message) => void): void {
    while (this.#messages.length > 0) {
      const bytes = bytesOf(this.#messages[0]!);
      this.#isBlocked = node.isTooBusyFor(bytes);
      if (this.#isBlocked) return;
      const message = this.#messages.shift()!;
      this.#count -= message.entries.length;
      this.#bytes -= bytes;
      step(message);
    }
  }
}

function bytesOf({ entries }: Message): number {
  let bytes = 0;
  for (const { data } of entries) bytes += data.length;
  return bytes;
}
