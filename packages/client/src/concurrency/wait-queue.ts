/**
 * The wait queue behind locks, permits and elections. A caller waits first for the others of its session
 * (`queue-slot.ts`), then for those of its client (`base/local-lines.ts`), and then in the cluster
 * (`queue-keys.ts`), where it waits for the keys directly ahead of its own.
 */
import { type Bytes, idOf } from '../base/bytes.ts';
import { localError } from '../base/errors.ts';
import { linesOf, type Place } from '../base/local-lines.ts';
import type { CallOptions } from '../base/options.ts';
import { anySignal, isOutage, throughOutages, throwIfAborted, unlessAborted } from '../base/waiting.ts';
import { eventsAfter, readWithLeader } from '../keyspace/following.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { compare, op } from '../kv/txn.ts';
import type { Agreement } from './agreement.ts';
import type { LeaseSession } from './lease-session.ts';
import { type Head, sessionExpired } from './queue-entry.ts';
import { type Listed, QueueKeys } from './queue-keys.ts';
import { type QueueSlot, slotOf } from './queue-slot.ts';

/** @internal */
export interface Request {
  /** Where the name lies. Default: where the session was opened. */
  readonly client?: Keyspace;
  readonly name: Bytes;
  readonly value: Bytes;
  /** How many may hold it at once. Default: 1. */
  readonly limit?: number;
  readonly agreement?: Agreement | undefined;
  /** The line of its client's callers. One with `limit` of them ahead neither reads nor watches. */
  readonly line?: string;
  readonly signal?: AbortSignal | undefined;
  /** Like `signal`, but it ends only the wait for others. What is free is still taken. */
  readonly impatience?: AbortSignal | undefined;
  /** Whether to wait for other holders and for the end of an outage. */
  readonly waits: boolean;
}

interface Joined {
  readonly createRevision: number;
  /** Null unless the key was at the head from the start. */
  readonly seenRevision: number | null;
}

/**
 * Joins the queue. A call that does not reach its head deletes its key again.
 * @returns null if the request does not wait, and somebody else is ahead
 * @throws ClientError SESSION_EXPIRED if the session ended or its key was deleted; CANCELLED
 * @internal
 */
export async function reachHead(session: LeaseSession, request: Request): Promise<Head | null> {
  const { client = session.client, name, limit = 1, signal, waits } = request;
  throwIfAborted(signal);
  const queue = new QueueKeys(client, name);
  const key = queue.keyOf(session.leaseId);
  const slot = slotOf(client, session, key);
  if (slot.isTaken && !waits) return null;
  const ticket = slot.enter();
  const either = anySignal(session.signal, signal);
  let mayHaveKey = false;
  let joined: Joined | undefined;
  let place: Place<Listed> | undefined;
  const leave = async (): Promise<void> => {
    const deletion = joined === undefined ? slot.cleanUp() : slot.release(joined.createRevision);
    ticket.leave();
    place?.leave();
    await deletion.catch(() => {});
  };
  try {
    if (waits) await unlessAborted(() => ticket.admitted, either);
    else await client.rpc.waitFor(ticket.admitted, 'an earlier deletion', either);
    mayHaveKey = true;
    const join = (): Promise<Joined> => enqueue(session, queue, slot, key, request);
    joined = await (waits ? throughOutages(join, { signal: either, clock: client.rpc.clock }) : join());
    const { createRevision } = joined;
    if (request.line) place = linesOf(client.rpc).enter(request.line, limit, createRevision);
    const seenRevision =
      joined.seenRevision ?? (await awaitTurn(queue, createRevision, place, request, either));
    if (seenRevision === null) return await leave().then(() => null);
    throwIfAborted(either);
    return { session, queue, limit, ticket, place, key, createRevision, seenRevision };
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
 */
async function enqueue(
  session: LeaseSession,
  queue: QueueKeys,
  slot: QueueSlot,
  key: Uint8Array,
  { value, limit = 1, agreement }: Request,
): Promise<Joined> {
  const put = op.put(key, value, { lease: session.leaseId });
  const putIfCreatedAt = (revision: number) =>
    queue.client.kv
      .txn()
      .if(compare.createRevision(key, '=', revision), ...(agreement?.conditions ?? []))
      .do(op.get(queue.range, { countOnly: true }), put)
      .else(op.get(key), ...(agreement?.reads ?? []))
      .commit();
  const result = await putIfCreatedAt(0).catch((error: unknown) => {
    slot.writeFailed(error);
    throw error;
  });
  const [read] = result.responses;
  if (read?.kind !== 'range') throw localError('BAD_RESPONSE', 'a transaction lacks a range response');
  const { revision } = result.header;
  if (result.succeeded)
    return { createRevision: revision, seenRevision: read.count < limit ? revision : null };
  const [found] = read.kvs;
  if (found === undefined)
    throw agreement?.disagreement(result) ?? localError('BAD_RESPONSE', 'a key that exists was not found');
  if (found.lease === 0n) throw localError('INVALID_ARGUMENT', `the key ${found.name} holds other data`);
  if (idOf(found.value) !== idOf(value)) await putIfCreatedAt(found.createRevision);
  return { createRevision: found.createRevision, seenRevision: null };
}

/** @returns a revision at which the key is at the head, or null if it is not and the request does not wait */
async function awaitTurn(
  queue: QueueKeys,
  createRevision: number,
  place: Place<Listed> | undefined,
  { limit = 1, impatience, waits }: Request,
  signal: AbortSignal,
): Promise<number | null> {
  const waiting = anySignal(signal, impatience);
  const admitted = place?.admitted;
  // The caller that has left may have seen this key among the holders.
  const front = admitted && (await unlessAborted(() => admitted, waiting));
  if (front?.kvs.some((kv) => kv.createRevision === createRevision)) return front.revision;
  const look = (call: CallOptions): Promise<Listed> => queue.upTo(createRevision, limit + 1, call);
  for (;;) {
    const { kvs, revision } = await (waits ? readWithLeader(queue.client, look, signal) : look({ signal }));
    const [own, ...ahead] = kvs;
    // The lease may have expired during the wait.
    if (own?.createRevision !== createRevision) throw sessionExpired();
    if (ahead.length < limit) return revision;
    if (!waits) return null;
    // Its turn cannot come while all of these stay. The watch starts where they were last seen, because
    // their creation may have been compacted.
    const awaited = new Set(ahead.map(({ key }) => idOf(key)));
    const selector = limit === 1 ? ahead[0]!.key : queue.range;
    for await (const { kv } of eventsAfter(queue.client, selector, revision, { signal: waiting }))
      if (awaited.has(idOf(kv.key)) && !queue.includes(kv)) break;
  }
}
