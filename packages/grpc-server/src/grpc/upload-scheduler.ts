/**
 * Lets unary requests that are longer than a stream's window take turns. The others stay with their clients,
 * held back by flow control, so that a burst neither fills the memory nor has to be refused.
 *
 * Connections are served round-robin, and the requests of each in order. A turn ends with its handler, or
 * else after a time, so that a stalled client or handler cannot stop the line. Half of the room is only for
 * connections that have no turn yet, and those whose last turn was slow can take only three quarters. So slow
 * connections do not delay the others for long.
 */

const MAX_TURN_MS = 1_000;
const SLOW_TURN_MS = 250;
const SLOW_SHARE = 0.75;

export interface Upload {
  readonly connection: object;
  /** The length that the request declares. */
  readonly bytes: number;
  /** Its turn has come. */
  start(): void;
}

interface Turn {
  readonly sinceMs: number;
  /** Whether its connection counted as slow when it began. */
  readonly isSlow: boolean;
}

export class UploadScheduler {
  readonly #maxBytes: number;
  readonly #monotonicMs: () => number;
  readonly #running = new Map<Upload, Turn>();
  #runningBytes = 0;
  /** The part of those that slow connections have. */
  #slowBytes = 0;
  /** The number of running turns, by connection. */
  readonly #turns = new WeakMap<object, number>();
  /** The connections whose last turn was slow. */
  readonly #slow = new WeakSet<object>();
  /** By connection, the next one first. */
  readonly #waiting = new Map<object, Set<Upload>>();

  /** @param maxBytes no turn begins while the running ones have this much together */
  constructor(maxBytes: number, monotonicMs: () => number) {
    this.#maxBytes = maxBytes;
    this.#monotonicMs = monotonicMs;
  }

  hasRoomFor(connection: object): boolean {
    if (this.#slow.has(connection) && this.#slowBytes >= SLOW_SHARE * this.#maxBytes) return false;
    return this.#runningBytes < (this.#turns.get(connection) ? this.#maxBytes / 2 : this.#maxBytes);
  }

  /** Starts the upload now or later. One that is waiting already keeps its place. */
  add(upload: Upload): void {
    const line = this.#waiting.get(upload.connection) ?? new Set();
    this.#waiting.set(upload.connection, line.add(upload));
    this.#startWaiting();
  }

  /** Ends its turn or its wait, if any. */
  remove(upload: Upload): void {
    this.#endTurn(upload);
    const line = this.#waiting.get(upload.connection);
    if (line?.delete(upload) && line.size === 0) this.#waiting.delete(upload.connection);
    this.#startWaiting();
  }

  /** Ends the turns that have lasted too long. Their requests go on, but count no more. */
  tick(nowMs: number): void {
    for (const [upload, { sinceMs }] of this.#running)
      if (nowMs - sinceMs >= MAX_TURN_MS) this.remove(upload);
  }

  #beginTurn(upload: Upload): void {
    const turn = { sinceMs: this.#monotonicMs(), isSlow: this.#slow.has(upload.connection) };
    this.#running.set(upload, turn);
    this.#count(upload, turn, 1);
    upload.start();
  }

  #endTurn(upload: Upload): void {
    const turn = this.#running.get(upload);
    if (turn === undefined) return;
    this.#running.delete(upload);
    this.#count(upload, turn, -1);
    if (this.#monotonicMs() - turn.sinceMs >= SLOW_TURN_MS) this.#slow.add(upload.connection);
    else this.#slow.delete(upload.connection);
  }

  #count({ connection, bytes }: Upload, { isSlow }: Turn, change: 1 | -1): void {
    this.#runningBytes += change * bytes;
    if (isSlow) this.#slowBytes += change * bytes;
    this.#turns.set(connection, (this.#turns.get(connection) ?? 0) + change);
  }

  #startWaiting(): void {
    // A connection that goes to the back of the map is visited again.
    for (const [connection, line] of this.#waiting) {
      if (this.#runningBytes >= this.#maxBytes) return;
      if (!this.hasRoomFor(connection)) continue;
      const upload = line.values().next().value!;
      line.delete(upload);
      this.#waiting.delete(connection);
      if (line.size > 0) this.#waiting.set(connection, line);
      this.#beginTurn(upload);
    }
  }
}
