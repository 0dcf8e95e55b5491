/**
 * The wait queue behind locks and elections. A caller waits first for the others of its session
 * (`queue-slot.ts`), and then in the cluster (`queue-keys.ts`), where it watches only the key ahead of its
 * own.
 */
import { errorFacts } from '@quorate/proto';
import { type Bytes, concatBytes, idOf } from '../base/bytes.ts';
import { ClientError, localError } from '../base/errors.ts';
import type { CallOptions } from '../base/options.ts';
import { printable } from '../base/printable.ts';
import type { KeyValue } from '../base/response.ts';
import { isOutage, throughOutages, throwIfAborted, unlessAborted } from '../base/waiting.ts';
import { eventsAfter, readWithLeader } from '../keyspace/following.ts';
import { absolute } from '../kv/key-prefix.ts';
import { type Comparison, compare, op } from '../kv/txn.ts';
import type { LeaseSession } from './lease-session.ts';
import { type Found, QueueKeys } from './queue-keys.ts';
import { type QueueSlot, slotOf, type Ticket } from './queue-slot.ts';

/** @internal A key that has reached the head of its queue. */
export interface Head {
  readonly session: LeaseSession;
  readonly queue: QueueKeys;
  readonly ticket: Ticket;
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
  private readonly aborter = new AbortController();
  private readonly ticket: Ticket;

  /** @internal */
  constructor({ session, queue, ticket, key, createRevision, seenRevision }: Head) {
    this.session = session;
    this.key = key;
    this.revision = createRevision;
    this.ticket = ticket;
    this.signal = this.aborter.signal;
    const onSessionEnd = (): void => this.end(sessionExpired(session.signal.reason));
    session.signal.addEventListener('abort', onSessionEnd, { signal: this.signal });
    if (session.signal.aborted) onSessionEnd();
    void this.untilLost(queue, seenRevision)
      .then(
        () => localError('LOCK_LOST', 'the key of the lock or leadership is gone'),
        (error: unknown) => error,
      )
      .then((reason) => {
        if (this.signal.aborted) return;
        // The key may still exist, if it has left the queue or can no longer be watched.
        this.release(reason).catch(() => {});
      });
  }

  /**
   * True while this entry exists. Add it to every transaction that the lock or leadership protects, in any
   * namespace.
   */
  get guard(): Comparison {
    const key = concatBytes(this.session.client.keyPrefix, this.key);
    return absolute(compare.createRevision(key, '=', this.revision));
  }

  /**
   * @internal Deletes the key unless it has been re-created since.
   * @returns whether this entry still existed
   */
  leave(): Promise<boolean> {
    return this.release(localError('CANCELLED', 'the lock or leadership was released'));
  }

  private release(reason: unknown): Promise<boolean> {
    const deleted = slotOf(this.session, this.key).release(this.revision);
    this.end(reason);
    return deleted;
  }

  private end(reason: unknown): void {
    this.ticket.leave();
    this.aborter.abort(reason);
  }

  private async untilLost(queue: QueueKeys, seenRevision: number): Promise<void> {
    const { session, key, signal } = this;
    for (let revision = seenRevision; !signal.aborted;) {
      for await (const { kv } of eventsAfter(session.client, key, revision, { signal }))
        if (!isEntry(queue, kv, this.revision)) return;
      const own = await readWithLeader((call) => readKey(session, key, call), signal);
      if (!isEntry(queue, own.kv, this.revision)) return;
      revision = own.revision;
    }
  }
}

/** @internal */
export interface Request {
  readonly name: Bytes;
  readonly value: Bytes;
  readonly signal?: AbortSignal | undefined;
  /** Whether to wait for other holders and for the end of an outage. */
  readonly waits: boolean;
}

/**
 * Joins the queue. A call that does not reach its head deletes its key again.
 * @returns null if the request does not wait, and somebody else is ahead
 * @throws ClientError SESSION_EXPIRED if the session ended or its key was deleted; CANCELLED
 * @internal
 */
export async function reachHead(session: LeaseSession, request: Request): Promise<Head | null> {
  const { name, signal, waits } = request;
  throwIfAborted(signal);
  const queue = new QueueKeys(session.client, name);
  const key = queue.keyOf(session.leaseId);
  const slot = slotOf(session, key);
  if (slot.isTaken && !waits) return null;
  const ticket = slot.enter();
  const either = signal === undefined ? session.signal : AbortSignal.any([session.signal, signal]);
  const leave = (): Promise<void> => {
    const cleanUp = slot.cleanUp();
    ticket.leave();
    return cleanUp;
  };
  let mayHaveKey = false;
  try {
    if (waits) await unlessAborted(() => ticket.admitted, either);
    else await session.client.rpc.waitFor(ticket.admitted, 'an earlier deletion', either);
    mayHaveKey = true;
    const join = () => enqueue(session, slot, key, request.value);
    const createRevision = await (waits ? throughOutages(join, { signal: either }) : join());
    const read = (once: (call: CallOptions) => Promise<Found>): Promise<Found> =>
      waits ? readWithLeader(once, either) : once({ signal: either });
    for (;;) {
      const { kv, revision } = await read((call) => queue.before(createRevision, call));
      if (kv === null) break;
      if (!waits) return await leave().then(() => null);
      // The watch starts where the key was last seen, because its creation may have been compacted.
      for await (const event of eventsAfter(session.client, kv.key, revision, { signal: either }))
        if (!queue.includes(event.kv)) break;
    }
    // The lease may have expired during the wait, so check that the key still exists.
    const own = await read((call) => readKey(session, key, call));
    if (!isEntry(queue, own.kv, createRevision)) throw sessionExpired();
    throwIfAborted(either);
    return { session, queue, ticket, key, createRevision, seenRevision: own.revision };
  } catch (error) {
    const reason = session.signal.aborted && !signal?.aborted ? sessionExpired(session.signal.reason) : error;
    if (!mayHaveKey) ticket.leave();
    // A server that has just failed to answer would keep the caller for a second timeout.
    else if (isOutage(error) || session.loss !== null) void leave();
    else await leave();
    throw reason;
  }
}

/**
 * Creates the key, or adopts that of an attempt without an answer or of the lease's former session. It takes
 * no signal: an aborted write could land after the clean-up.
 * @returns its create revision
 */
async function enqueue(
  session: LeaseSession,
  slot: QueueSlot,
  key: Uint8Array,
  value: Bytes,
): Promise<number> {
  const { kv } = session.client;
  const put = op.put(key, value, { lease: session.leaseId });
  const putIfCreatedAt = (revision: number) =>
    kv
      .txn()
      .if(compare.createRevision(key, '=', revision))
      .do(put)
      .else(op.get(key))
      .commit();
  const { succeeded, header, responses } = await putIfCreatedAt(0).catch((error: unknown) => {
    slot.writeFailed(error);
    throw error;
  });
  if (succeeded) return header.revision;
  const found = responses[0]?.kind === 'range' ? responses[0].kvs[0] : undefined;
  if (found === undefined) throw localError('BAD_RESPONSE', 'a key that exists was not found');
  if (found.lease === 0n) throw localError('INVALID_ARGUMENT', `the key ${found.name} holds other data`);
  if (idOf(found.value) !== idOf(value)) await putIfCreatedAt(found.createRevision);
  return found.createRevision;
}

async function readKey({ client }: LeaseSession, key: Uint8Array, call: CallOptions): Promise<Found> {
  const { kvs, header } = await client.kv.range(key, call);
  return { kv: kvs[0] ?? null, revision: header.revision };
}

/** The record of a deletion has no create revision and no lease, so it is no entry. */
function isEntry(queue: QueueKeys, kv: KeyValue | null, createRevision: number): boolean {
  return kv?.createRevision === createRevision && queue.includes(kv);
}

function sessionExpired(cause?: unknown): ClientError {
  return new ClientError('SESSION_EXPIRED', errorFacts.SESSION_EXPIRED.message, { status: 'UNKNOWN', cause });
}
