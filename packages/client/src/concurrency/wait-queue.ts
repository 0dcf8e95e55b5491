/**
 * The wait queue behind locks and elections: keys `name/LEASE`, ordered by create revision.
 *
 * The layout is that of etcd's client library, so holders of either kind wait for each other. Each caller
 * watches only the key created just before its own.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorFacts } from '@quorate/proto';
import { type Bytes, toBytes } from '../bytes.ts';
import type { Client } from '../connect.ts';
import { ClientError, localError } from '../errors.ts';
import { type CallOptions, defaults } from '../options.ts';
import { type KeyRange, type KeySelector, prefix } from '../range.ts';
import { isTimeout, throwIfAborted } from '../recipes/client.ts';
import type { KeyValue } from '../response.ts';
import { type Comparison, compare, op } from '../txn.ts';
import type { WatchEvent, WatchOptions } from '../watch.ts';
import type { LeaseSession } from './lease-session.ts';
import { slotOf } from './queue-slot.ts';

/** For a read that is repeated, however early its timeout was reported. */
const MIN_RETRY_TIMEOUT_MS = 1_000;

/** A key in the queue. The revision distinguishes it from a later key of the same name. */
export class QueueEntry {
  readonly session: LeaseSession;
  readonly key: Uint8Array;
  /** Revision at which the key was created: greater for every later holder, and so a fencing token. */
  readonly revision: number;

  constructor(session: LeaseSession, key: Uint8Array, revision: number) {
    this.session = session;
    this.key = key;
    this.revision = revision;
  }

  /** True while this entry exists. Add it to every transaction that the lock or leadership protects. */
  get guard(): Comparison {
    return compare.createRevision(this.key, '=', this.revision);
  }

  /** Deletes the key unless it has been re-created since. @returns whether this entry still existed */
  leave(): Promise<boolean> {
    return slotOf(this.session, this.key).release(this.revision);
  }
}

/** `name/` and the lease in hexadecimal without padding. */
function queueKey(queue: KeyRange, leaseId: bigint): Uint8Array {
  return Uint8Array.from(Buffer.concat([queue.key, toBytes(leaseId.toString(16))]));
}

/** All keys of the queue. It shares no memory with `name`, which the caller may reuse while it waits. */
export function queueRange(name: Bytes): KeyRange {
  return prefix(Uint8Array.from(Buffer.concat([toBytes(name), toBytes('/')])));
}

/**
 * Joins the queue and runs `takeTurn`, which returns what the caller then holds. If it fails or returns null,
 * the key is deleted, unless another call of the session waits with it or holds it.
 */
export async function joinQueue<T extends QueueEntry | null>(
  session: LeaseSession,
  name: Bytes,
  value: Bytes,
  signal: AbortSignal | undefined,
  takeTurn: (joined: Joined) => Promise<T>,
): Promise<T> {
  throwIfAborted(signal);
  const queue = queueRange(name);
  const key = queueKey(queue, session.leaseId);
  const join = async (): Promise<T> => takeTurn({ queue, ...(await enqueue(session, key, value)) });
  return slotOf(session, key).acquire(join, signal);
}

interface Joined {
  readonly queue: KeyRange;
  readonly entry: QueueEntry;
  /** The entry's record, if it already existed. */
  readonly found: KeyValue | null;
}

/** Creates the key or finds it. It takes no signal: an aborted write could land after the clean-up. */
async function enqueue(session: LeaseSession, key: Uint8Array, value: Bytes): Promise<Omit<Joined, 'queue'>> {
  const { succeeded, header, responses } = await session.client.kv
    .txn()
    .if(compare.createRevision(key, '=', 0))
    .do(op.put(key, value, { lease: session.leaseId }))
    .else(op.get(key))
    .commit()
    .catch((error: unknown) => {
      slotOf(session, key).writeFailed(error);
      throw error;
    });
  if (succeeded) return { entry: new QueueEntry(session, key, header.revision), found: null };
  const [response] = responses;
  const found = response?.kind === 'range' ? (response.kvs[0] ?? null) : null;
  if (found === null) throw localError('BAD_RESPONSE', 'a key that exists was not found');
  return { entry: new QueueEntry(session, key, found.createRevision), found };
}

/** The key directly ahead of `entry` (null at the head), and the revision at which it was read. */
export async function findPredecessor(
  client: Client,
  queue: KeyRange,
  entry: QueueEntry,
  options: CallOptions = {},
): Promise<{ readonly kv: KeyValue | null; readonly revision: number }> {
  const { header, kvs } = await client.kv.range(queue, {
    limit: 1,
    sortBy: 'create',
    order: 'descend',
    maxCreateRevision: entry.revision - 1,
    ...options,
  });
  return { kv: kvs[0] ?? null, revision: header.revision };
}

/**
 * Waits until `entry` is first in the queue.
 * @throws ClientError SESSION_EXPIRED if its key was deleted meanwhile; CANCELLED if the signal aborts
 */
export async function waitForHead(queue: KeyRange, entry: QueueEntry, signal?: AbortSignal): Promise<void> {
  const { session } = entry;
  const { client } = session;
  const both = signal === undefined ? session.signal : AbortSignal.any([session.signal, signal]);
  try {
    for (;;) {
      const before = await readWithLeader((options) => findPredecessor(client, queue, entry, options), both);
      if (before.kv === null) break;
      await waitForDeletion(client, before.kv.key, before.revision, both);
    }
    // The lease may have expired during the wait, so check that the key still exists.
    const own = await readWithLeader((options) => client.kv.get(entry.key, options), both);
    if (own?.createRevision !== entry.revision) throw sessionExpired();
  } catch (error) {
    if (session.loss !== null) throw sessionExpired(session.loss);
    throw error;
  }
}

/** The error for an entry whose lease has ended. */
export function sessionExpired(cause?: unknown): ClientError {
  return new ClientError('SESSION_EXPIRED', errorFacts.SESSION_EXPIRED.message, { status: 'UNKNOWN', cause });
}

/** Watches from `revision`, when the key was last seen, because its creation may have been compacted. */
async function waitForDeletion(
  client: Client,
  key: Uint8Array,
  revision: number,
  signal: AbortSignal,
): Promise<void> {
  for await (const _ of eventsAfter(client, key, revision, { without: 'puts', signal })) return;
}

/**
 * Reads from a member that has a leader, and waits for one. A partitioned member would time out. A frozen one
 * does so until a ping ends its connection, so the read is then repeated on the next.
 */
export async function readWithLeader<T>(
  read: (options: CallOptions) => Promise<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  let options: CallOptions = { requireLeader: true, ...(signal && { signal }) };
  for (;;) {
    const beganMs = performance.now();
    try {
      return await read(options);
    } catch (error) {
      // No pause is needed: the read has made many attempts, with pauses.
      if (error instanceof ClientError && (error.code === 'NO_LEADER' || error.code === 'MEMBER_JOINING'))
        continue;
      if (!isTimeout(error)) throw error;
      // Thousands of waiters that scan their queue at once might never finish within the same time.
      const doubledMs = Math.ceil(2 * (performance.now() - beganMs));
      options = { ...options, timeoutMs: Math.max(options.timeoutMs ?? MIN_RETRY_TIMEOUT_MS, doubledMs) };
      // A proxy may report a timeout at once.
      await sleep(defaults.retryPauseMs);
    }
  }
}

/** The events after `revision`. They end if the history has been compacted: the caller then reads again. */
export async function* eventsAfter(
  client: Client,
  selector: KeySelector,
  revision: number,
  options: Pick<WatchOptions, 'without' | 'signal'>,
): AsyncGenerator<WatchEvent, void, void> {
  const watch = client.watch(selector, {
    ...options,
    startRevision: revision + 1,
    // A partitioned member would stay silent, so move to one with a leader, however long that takes.
    requireLeader: true,
    establishTimeoutMs: Number.POSITIVE_INFINITY,
  });
  try {
    yield* watch.events();
  } catch (error) {
    if (!(error instanceof ClientError && error.code === 'COMPACTED')) throw error;
  }
}
