/**
 * The clock and the turns for the `InputBudget` of a transport whose handlers run in another thread.
 *
 * Forwarding a request is quicker than handling it, and the channel keeps its order, so a flood would pile up
 * there in front of every other client. Therefore this clock includes an estimate of the handlers' time, and
 * a turn lasts until they have nearly caught up. The flood then waits in its own sockets.
 */
import type { TransportEnv } from '../options.ts';

type Loop = Pick<TransportEnv, 'monotonicMs' | 'afterPoll'>;

/** About what a put costs. */
const REQUEST_MS = 0.01;
/**
 * A larger request may be a transaction of many puts, and counts as several. More weight costs throughput.
 */
const BYTES_PER_REQUEST = 512;
const MAX_WEIGHT = 128;
const REQUESTS_PER_MARK = 512;
/** The next turn begins while so many are under way, so that the handlers do not run out of work. */
const MARKS_AHEAD = 2;

export class InputLoop implements Loop {
  readonly #loop: Loop;
  readonly #sendMark: () => void;
  #requests = 0;
  #marksUnderWay = 0;
  /** How many of them have to return before the turn ends. Later ones do not add to it, so it does end. */
  #marksAwaited = 0;
  #callbacks: (() => void)[] = [];

  constructor(loop: Loop, sendMark: () => void) {
    this.#loop = loop;
    this.#sendMark = sendMark;
  }

  monotonicMs(): number {
    return this.#loop.monotonicMs() + this.#requests * REQUEST_MS;
  }

  afterPoll(callback: () => void): void {
    if (this.#callbacks.push(callback) === 1) this.#loop.afterPoll(this.#awaitMarks);
  }

  countRequest(bytes: number): void {
    const weight = Math.min(Math.max(1, Math.floor(bytes / BYTES_PER_REQUEST)), MAX_WEIGHT);
    this.#requests += weight;
    if (this.#requests % REQUESTS_PER_MARK >= weight) return;
    this.#marksUnderWay++;
    this.#sendMark();
  }

  onMarkReturned(): void {
    this.#marksUnderWay--;
    if (this.#marksAwaited > 0 && --this.#marksAwaited === 0) this.#loop.afterPoll(this.#endTurn);
  }

  readonly #awaitMarks = (): void => {
    if (this.#marksUnderWay > MARKS_AHEAD) this.#marksAwaited = this.#marksUnderWay - MARKS_AHEAD;
    else this.#endTurn();
  };

  readonly #endTurn = (): void => {
    const callbacks = this.#callbacks;
    this.#callbacks = [];
    for (const callback of callbacks) callback();
  };
}
