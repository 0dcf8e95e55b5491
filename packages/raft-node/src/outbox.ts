/**
 * Saves the message that only tells a follower the new commit index. Callers whose commands have just been
 * applied usually propose again at once, and the append with those entries carries the index too. So an
 * append without entries waits for one round, and is dropped if another follows.
 */
import { type Message, MessageType } from '@quorate/raft';

export class Outbox {
  readonly #send: (message: Message) => void;
  /** The empty appends of the previous round, and of this one. */
  #due: Message[] = [];
  #held: Message[] = [];

  constructor(send: (message: Message) => void) {
    this.#send = send;
  }

  add(message: Message): void {
    if (message.type === MessageType.append) {
      if (message.entries.length === 0) return void this.#held.push(message);
      this.#due = this.#due.filter(({ to }) => to !== message.to);
      this.#held = this.#held.filter(({ to }) => to !== message.to);
    }
    this.#send(message);
  }

  /** Returns whether messages are left for another round. */
  endRound(): boolean {
    for (const message of this.#due) this.#send(message);
    this.#due = this.#held;
    this.#held = [];
    return this.#due.length > 0;
  }
}
