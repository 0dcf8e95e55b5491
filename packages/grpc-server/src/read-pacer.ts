/**
 * Makes a busy socket wait when a turn's `InputBudget` is spent, whichever protocol it speaks.
 *
 * It sits in front of the socket's readable stream, so `pause` and `resume` still belong to the reader. Node
 * stops reading when `push` returns false, and starts again when the stream has been given something.
 */
import type { Readable } from 'node:stream';
import type { InputBudget } from './input-budget.ts';

/** So much of a socket's input in a turn never waits, which lets heartbeats and light clients pass. */
const FREE_BYTES = 4 * 1024;
/** What a chunk counts for besides its bytes. Each TLS record is a chunk. */
const CHUNK_COST_BYTES = 64;

export class ReadPacer {
  readonly #socket: Readable;
  readonly #budget: InputBudget;
  readonly #push: Readable['push'];
  #turn = 0;
  #bytesInTurn = 0;
  /** What the last read brought, while the socket waits. Null in it stands for the end of the input. */
  #held: (Buffer | null)[] | null = null;

  static attach(socket: Readable, budget: InputBudget): ReadPacer {
    const pacer = new ReadPacer(socket, budget);
    socket.push = (chunk: Buffer | null) =>
      pacer.admits(chunk?.length ?? 0) ? pacer.#push.call(socket, chunk) : pacer.#hold(chunk);
    return pacer;
  }

  private constructor(socket: Readable, budget: InputBudget) {
    this.#socket = socket;
    this.#budget = budget;
    this.#push = socket.push;
  }

  /** Whether a chunk may be handled now. A reader that bypasses the stream has to push it otherwise. */
  admits(bytes: number): boolean {
    if (this.#held !== null) return false;
    if (this.#turn !== this.#budget.turn) {
      this.#turn = this.#budget.turn;
      this.#bytesInTurn = 0;
    }
    this.#bytesInTurn += CHUNK_COST_BYTES + bytes;
    return this.#bytesInTurn <= FREE_BYTES || this.#budget.hasTime();
  }

  #hold(chunk: Buffer | null): false {
    if (this.#held === null) {
      this.#held = [];
      this.#budget.wait(() => this.#release());
    }
    this.#held.push(chunk);
    return false;
  }

  #release(): void {
    const held = this.#held!;
    this.#held = null;
    for (const chunk of held) if (!this.#socket.destroyed) this.#push.call(this.#socket, chunk);
  }
}
