/**
 * A lock across programs and machines.
 *
 *     await using session = await openLeaseSession(client, { ttlSec: 10 });
 *     const held = await lock(session, 'reports');
 *     try {
 *       await client.kv.txn().if(held.guard).do(op.put('report', text)).commit();
 *     } finally {
 *       await held.unlock();
 *     }
 *
 * No lock service can stop a program that slept through the end of its lease from believing that it holds the
 * lock. So writes are to be guarded, as above: the store then refuses those of the past. For other systems
 * `held.revision` is a fencing token: it is greater for every later holder.
 */
import type { Bytes } from '../bytes.ts';
import type { LeaseSession } from './lease-session.ts';
import { findPredecessor, joinQueue, QueueEntry, sessionExpired, waitForHead } from './wait-queue.ts';

export class HeldLock extends QueueEntry implements AsyncDisposable {
  /** @returns whether it was still held */
  unlock(): Promise<boolean> {
    return this.leave();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.leave().catch(() => {});
  }
}

/** Waits for the lock; a second lock of the same name and session is the same lock. */
export function lock(
  session: LeaseSession,
  name: Bytes,
  options: { readonly signal?: AbortSignal } = {},
): Promise<HeldLock> {
  return joinQueue(session, name, '', options.signal, async ({ entry, queue }) => {
    await waitForHead(queue, entry, options.signal);
    return new HeldLock(session, entry.key, entry.revision);
  });
}

/** Takes the lock if it is free now; null if somebody else has it. */
export function tryLock(session: LeaseSession, name: Bytes): Promise<HeldLock | null> {
  return joinQueue(session, name, '', undefined, async ({ entry, queue }) => {
    if ((await findPredecessor(session.client, queue, entry)).kv !== null) return null;
    const own = await session.client.kv.get(entry.key);
    if (own?.createRevision !== entry.revision) throw sessionExpired();
    // The lease may outlive the session, but nobody renews it.
    if (session.signal.aborted) throw sessionExpired(session.signal.reason);
    return new HeldLock(session, entry.key, entry.revision);
  });
}
