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
import type { Bytes } from '../base/bytes.ts';
import { checkOptions } from '../base/check-options.ts';
import { ABORT_RULES, type AbortOptions } from '../base/options.ts';
import type { LeaseSession } from './lease-session.ts';
import { QueueEntry } from './queue-entry.ts';
import { reachHead } from './wait-queue.ts';

/** A lock that is held until `unlock`, the end of its `await using` scope, or the end of its session. */
export class HeldLock extends QueueEntry implements AsyncDisposable {
  /** @returns whether it was still held */
  unlock(): Promise<boolean> {
    return this.leave();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.session.client.rpc.dispose(this.leave());
  }
}

/**
 * Waits for the lock, through any outage that the session survives. Callers of one session wait for each
 * other too, so a holder that asks for the same lock again waits for itself.
 * @throws ClientError SESSION_EXPIRED, CANCELLED
 */
export async function lock(
  session: LeaseSession,
  name: Bytes,
  options: AbortOptions = {},
): Promise<HeldLock> {
  const { signal } = checkOptions(options, ABORT_RULES);
  return new HeldLock((await reachHead(session, { name, value: '', signal, waits: true }))!);
}

/** Takes the lock if it is free now. @returns null if any caller, of whatever session, holds it or waits */
export async function tryLock(
  session: LeaseSession,
  name: Bytes,
  options: AbortOptions = {},
): Promise<HeldLock | null> {
  const { signal } = checkOptions(options, ABORT_RULES);
  const head = await reachHead(session, { name, value: '', signal, waits: false });
  return head && new HeldLock(head);
}
