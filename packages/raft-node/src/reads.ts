/**
 * Linearizable reads (thesis §6.4). The reads of one turn share a request for the leader's commit index, and
 * are served once that index is applied. Requests are numbered, and an answer also serves all earlier reads,
 * so one new request makes up for any that were lost.
 */
import { isPromiseLike, type RawNode, type ReadState } from '@quorate/raft';
import { type Clock, RETRY_TICKS } from './clock.ts';
import type { RaftNodeError } from './errors.ts';
import type { Request } from './request.ts';

interface Read {
  readonly request: Request;
  readonly query: (() => unknown) | undefined;
  /** The first request that is made after the read began. */
  readonly context: bigint;
  /** The index to wait for, once it is confirmed. */
  index: number;
}

export class Reads {
  readonly #clock: Clock;
  /** Both lists are in the order of the calls. */
  #unconfirmed: Read[] = [];
  #confirmed: Read[] = [];
  #nextContext = 1n;
  /** The tick of the last request, or null if one is due. */
  #askedAt: number | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(query: Read['query'], request: Request): void {
    this.#unconfirmed.push({ request, query, context: this.#nextContext, index: 0 });
    this.#askedAt = null;
  }

  send(raft: RawNode): void {
    if (this.#unconfirmed.length === 0 || this.#askedAt !== null) return;
    if (raft.readIndex(this.#nextContext++).accepted) this.#askedAt = this.#clock.now;
  }

  /** Makes a new request due. */
  rewind(): void {
    this.#askedAt = null;
  }

  confirm({ context, index }: ReadState): void {
    for (const read of takeWhile(this.#unconfirmed, (each) => each.context <= context)) {
      read.index = index;
      this.#confirmed.push(read);
    }
  }

  canServe(appliedIndex: number): boolean {
    return this.#confirmed.length > 0 && this.#confirmed[0]!.index <= appliedIndex;
  }

  /** Runs the queries that are due. The machine must stay unchanged until the promise settles. */
  async serve(appliedIndex: number): Promise<void> {
    const running: Promise<void>[] = [];
    for (const { request, query } of takeWhile(this.#confirmed, ({ index }) => index <= appliedIndex)) {
      if (request.isSettled) continue;
      try {
        const value = query?.();
        if (isPromiseLike(value)) running.push(settleWith(value, request));
        else request.resolve(value);
      } catch (error) {
        request.reject(error);
      }
    }
    await Promise.all(running);
  }

  tick(): void {
    const { now } = this.#clock;
    this.#confirmed = this.#confirmed.filter(({ request }) => request.tick());
    this.#unconfirmed = this.#unconfirmed.filter(({ request }) => request.tick());
    if (this.#askedAt !== null && now - this.#askedAt > RETRY_TICKS) this.rewind();
  }

  rejectAll(error: RaftNodeError): void {
    for (const { request } of [...this.#confirmed.splice(0), ...this.#unconfirmed.splice(0)])
      request.reject(error);
  }
}

async function settleWith(outcome: PromiseLike<unknown>, request: Request): Promise<void> {
  try {
    request.resolve(await outcome);
  } catch (error) {
    request.reject(error);
  }
}

function takeWhile(reads: Read[], isTaken: (read: Read) => boolean): Read[] {
  const end = reads.findIndex((read) => !isTaken(read));
  return reads.splice(0, end < 0 ? reads.length : end);
}
