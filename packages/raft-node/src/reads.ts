/**
 * Linearizable reads (thesis §6.4). The reads of one turn share a request for the leader's commit index, and
 * are served once that index is applied. Requests are numbered, and an answer also serves all earlier reads,
 * so one new request makes up for any that were lost.
 */
import { isPromiseLike, type RawNode, type ReadState } from '@quorate/raft';
import { type Clock, RETRY_TICKS } from './clock.ts';
import type { RaftNodeError } from './errors.ts';

interface Read {
  readonly waiter: PromiseWithResolvers<unknown>;
  readonly query: (() => unknown) | undefined;
  readonly deadline: number;
  /** The first request that is made after the read began. */
  readonly context: bigint;
  /** The index to wait for, once it is confirmed. */
  index: number;
}

export class Reads {
  readonly #clock: Clock;
  /** Both lists are in the order of the calls. */
  readonly #unconfirmed: Read[] = [];
  readonly #confirmed: Read[] = [];
  #nextContext = 1n;
  /** The tick of the last request, or null if one is due. */
  #askedAt: number | null = null;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(query: Read['query']): Promise<unknown> {
    const waiter = Promise.withResolvers<unknown>();
    const deadline = this.#clock.deadline();
    this.#unconfirmed.push({ waiter, query, deadline, context: this.#nextContext, index: 0 });
    this.#askedAt = null;
    return waiter.promise;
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
    for (const { waiter, query } of takeWhile(this.#confirmed, ({ index }) => index <= appliedIndex)) {
      try {
        const value = query?.();
        if (isPromiseLike(value)) running.push(Promise.resolve(value).then(waiter.resolve, waiter.reject));
        else waiter.resolve(value);
      } catch (error) {
        waiter.reject(error);
      }
    }
    await Promise.all(running);
  }

  tick(): void {
    const { now } = this.#clock;
    this.#reject(
      ({ deadline }) => deadline <= now,
      () => this.#clock.timeoutError(false),
    );
    if (this.#askedAt !== null && now - this.#askedAt > RETRY_TICKS) this.rewind();
  }

  rejectAll(error: RaftNodeError): void {
    this.#reject(
      () => true,
      () => error,
    );
  }

  #reject(isChosen: (read: Read) => boolean, error: () => RaftNodeError): void {
    for (const reads of [this.#confirmed, this.#unconfirmed]) {
      for (const { waiter } of takeWhile(reads, isChosen)) waiter.reject(error());
    }
  }
}

function takeWhile(reads: Read[], isTaken: (read: Read) => boolean): Read[] {
  const end = reads.findIndex((read) => !isTaken(read));
  return reads.splice(0, end < 0 ? reads.length : end);
}
