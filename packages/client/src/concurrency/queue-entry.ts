/** A key that has reached the head of its queue, until it is released or lost. */
import { errorFacts } from '@quorate/proto';
import { concatBytes } from '../base/bytes.ts';
import type { Timer } from '../base/clock.ts';
import { ClientError, localError } from '../base/errors.ts';
import type { Place } from '../base/local-lines.ts';
import { printable } from '../base/printable.ts';
import type { KeyValue } from '../base/response.ts';
import { eventsAfter, readWithLeader } from '../keyspace/following.ts';
import { absolute } from '../kv/key-prefix.ts';
import { type Comparison, compare, op } from '../kv/txn.ts';
import type { LeaseSession } from './lease-session.ts';
import type { Listed, QueueKeys } from './queue-keys.ts';
import { slotOf, type Ticket } from './queue-slot.ts';

/** Most holders are done before this time, and need no watch on their key. A later watch misses nothing. */
const WATCH_AFTER_MS = 50;
/** All releases share this reason, because the stack of a new error would cost a tenth of a lock's time. */
const RELEASED = localError('CANCELLED', 'the lock or leadership was released');

/** @internal */
export interface Head {
  readonly session: LeaseSession;
  readonly queue: QueueKeys;
  /** How many keys are at the head together. */
  readonly limit: number;
  readonly ticket: Ticket;
  readonly place: Place<Listed> | undefined;
  readonly key: Uint8Array;
  readonly createRevision: number;
  /** The revision at which it was seen there. */
  readonly seenRevision: number;
}

/** What a held lock and a leadership have in common: a key at the head of a queue. */
export class QueueEntry {
  static {
    printable(QueueEntry.prototype, ['key', 'revision']);
  }

  readonly session: LeaseSession;
  readonly key: Uint8Array;
  /** The revision at which the key was created: greater for every later holder, and so a fencing token. */
  readonly revision: number;
  /** Aborted once this is no longer held: it was released, its key was deleted, or its session has ended. */
  readonly signal: AbortSignal;
  readonly #aborter = new AbortController();
  readonly #head: Head;
  readonly #watchTimer: Timer;

  /** @internal */
  constructor(head: Head) {
    const { session } = head;
    this.#head = head;
    this.session = session;
    this.key = head.key;
    this.revision = head.createRevision;
    this.signal = this.#aborter.signal;
    this.#watchTimer = session.client.rpc.clock.setTimer(WATCH_AFTER_MS, () => void this.#watch());
    session.signal.addEventListener('abort', this.#onSessionEnd);
    if (session.signal.aborted) this.#onSessionEnd();
  }

  /**
   * True while this entry exists. Add it to every transaction that the lock or leadership protects, in any
   * namespace.
   */
  get guard(): Comparison {
    const key = concatBytes(this.#head.queue.client.keyPrefix, this.key);
    return absolute(compare.createRevision(key, '=', this.revision));
  }

  /**
   * @internal Deletes the key unless it has been re-created since.
   * @returns whether this entry still existed
   */
  leave(): Promise<boolean> {
    return this.#release(RELEASED);
  }

  async #release(reason: unknown): Promise<boolean> {
    const { session, queue, limit, place, key } = this.#head;
    const reads = place?.hasSuccessor()
      ? [op.get(queue.range, { limit, sortBy: 'create', order: 'ascend', keysOnly: true })]
      : [];
    const deletion = slotOf(queue.client, session, key).release(this.revision, ...reads);
    this.#end(reason);
    try {
      const { succeeded, header, responses } = await deletion;
      const front = responses[1];
      if (front?.kind === 'range') place?.leave({ kvs: front.kvs, revision: header.revision });
      return succeeded;
    } finally {
      place?.leave();
    }
  }

  readonly #onSessionEnd = (): void => {
    this.#head.place?.leave();
    this.#end(sessionExpired(this.session.signal.reason));
  };

  #end(reason: unknown): void {
    this.#watchTimer.cancel();
    this.session.signal.removeEventListener('abort', this.#onSessionEnd);
    this.#head.ticket.leave();
    this.#aborter.abort(reason);
  }

  async #watch(): Promise<void> {
    const reason = await this.#untilLost().then(
      () => localError('LOCK_LOST', 'the key of the lock or leadership is gone'),
      (error: unknown) => error,
    );
    // The key may still exist, if it has left the queue or can no longer be watched.
    if (!this.signal.aborted) await this.#release(reason).catch(() => {});
  }

  async #untilLost(): Promise<void> {
    const { key, signal } = this;
    const { queue, seenRevision } = this.#head;
    // The record of a deletion has no create revision and no lease, so it is no entry.
    const isEntry = (kv: KeyValue | undefined): boolean =>
      kv?.createRevision === this.revision && queue.includes(kv);
    for (let revision = seenRevision; !signal.aborted;) {
      for await (const { kv } of eventsAfter(queue.client, key, revision, { signal }))
        if (!isEntry(kv)) return;
      const { kvs, header } = await readWithLeader(
        queue.client,
        (call) => queue.client.kv.range(key, call),
        signal,
      );
      if (!isEntry(kvs[0])) return;
      revision = header.revision;
    }
  }
}

/** @internal */
export function sessionExpired(cause?: unknown): ClientError {
  return new ClientError('SESSION_EXPIRED', errorFacts.SESSION_EXPIRED.message, { status: 'UNKNOWN', cause });
}
