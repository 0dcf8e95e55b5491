/**
 * The reservations that wait for room in one budget.
 *
 * They wait in lines, one for each connection and class of size, and the lines are served round-robin. So a
 * burst on one connection does not delay the others, and a short request passes long ones.
 */
import type { BudgetClock, Waiter } from './types.ts';

/** Nothing announces that a gauge has fallen or that a waiter has become ready, so the queue looks. */
const POLL_MS = 10;

/**
 * Behind a proxy, one line has many clients. If its first is not ready, so many others are tried in a turn.
 */
const PROBES = 8;

interface Request<Holder> {
  readonly holder: Holder;
  readonly bytes: number;
  readonly waiter: Waiter;
  readonly line: string;
}

/** Sizes of one class are within a factor of four. */
export function sizeClassOf(bytes: number): number {
  return Math.floor(Math.log2(bytes) / 2);
}

export class WaitQueue<Holder> {
  readonly #clock: BudgetClock;
  readonly #tryGrant: (holder: Holder, bytes: number) => boolean;
  readonly #requests = new Map<Holder, Request<Holder>>();
  /** The line whose turn is next comes first, and so does the oldest request of a line. */
  readonly #lines = new Map<string, Set<Request<Holder>>>();
  /** Where the last probes of a line have ended. */
  readonly #cursors = new WeakMap<object, Iterator<Request<Holder>, undefined>>();
  #isScheduled = false;
  #poll: { cancel(): void } | null = null;

  constructor(clock: BudgetClock, tryGrant: (holder: Holder, bytes: number) => boolean) {
    this.#clock = clock;
    this.#tryGrant = tryGrant;
  }

  get size(): number {
    return this.#requests.size;
  }

  /** Whether a new request is ready, and would be the first of its line. */
  mayPass(bytes: number, waiter: Waiter): boolean {
    return (this.size === 0 || !this.#lines.has(lineOf(bytes, waiter))) && waiter.isReady?.() !== false;
  }

  add(holder: Holder, bytes: number, waiter: Waiter): void {
    const request = { holder, bytes, waiter, line: lineOf(bytes, waiter) };
    this.#requests.set(holder, request);
    this.#lines.getOrInsertComputed(request.line, () => new Set()).add(request);
    this.serveSoon();
  }

  delete(holder: Holder): void {
    const request = this.size === 0 ? undefined : this.#requests.get(holder);
    if (request === undefined) return;
    this.#requests.delete(holder);
    const line = this.#lines.get(request.line)!;
    line.delete(request);
    if (line.size === 0) this.#lines.delete(request.line);
  }

  serveSoon(): void {
    if (this.size === 0 || this.#isScheduled) return;
    this.#isScheduled = true;
    this.#clock.afterPoll(() => {
      this.#isScheduled = false;
      this.#serve();
    });
  }

  #serve(): void {
    // A line that goes to the back of the map is visited again.
    for (const [name, line] of this.#lines) {
      const next = this.#nextReady(line);
      if (next === undefined || !this.#tryGrant(next.holder, next.bytes)) continue;
      this.delete(next.holder);
      if (this.#lines.delete(name)) this.#lines.set(name, line);
      next.waiter.granted();
    }
    this.#poll?.cancel();
    this.#poll = this.size === 0 ? null : this.#clock.setTimer(POLL_MS, () => this.#serve());
  }

  #nextReady(line: Set<Request<Holder>>): Request<Holder> | undefined {
    let next = line.values().next().value;
    for (let probes = Math.min(PROBES, line.size - 1); next?.waiter.isReady?.() === false; probes--) {
      if (probes === 0) return undefined;
      next = this.#cursors.get(line)?.next().value;
      if (next === undefined) {
        const cursor = line.values().drop(1);
        this.#cursors.set(line, cursor);
        next = cursor.next().value;
      }
    }
    return next;
  }
}

function lineOf(bytes: number, { peer }: Waiter): string {
  return `${sizeClassOf(bytes)} ${peer}`;
}
