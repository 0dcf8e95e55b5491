/**
 * The sessions that `withLock` and `withPermit` share, so that a call costs no grant and no revocation.
 *
 * A key is named after its lease, so callers that want the same name get different sessions. Each thus has
 * its own place in the queue.
 *
 * A session is lent only in the first third of its TTL. It needs no renewal in that time, so an unused one
 * keeps no program running. Then it is retired: it is renewed while it has callers, and revoked after them.
 */
import type { Timer } from '../base/clock.ts';
import { inTurn, linesOf } from '../base/local-lines.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { grantSessionLease, LeaseSession } from './lease-session.ts';

/** With authentication, each write under a lease checks all of that lease's keys. */
const MAX_CALLERS = 100;

export interface Loan {
  readonly session: Promise<LeaseSession>;
  /** @param isSuspect whether the lease may be gone, or may still have the caller's key */
  giveBack(isSuspect: boolean): void;
}

interface Pooled {
  readonly session: Promise<LeaseSession>;
  readonly ttlSec: number;
  /** The queues in which its callers stand. */
  readonly queues: Set<string>;
  retiresMs: number;
  timer?: Timer;
}

const pools = new WeakMap<object, SessionPool>();

/** All namespaces of a client share one pool. */
export function poolOf(client: Keyspace): SessionPool {
  return pools.getOrInsertComputed(client.rpc, () => new SessionPool(client));
}

export class SessionPool {
  readonly #client: Keyspace;
  /** Those that are not retired. */
  readonly #sessions = new Set<Pooled>();

  constructor(client: Keyspace) {
    this.#client = client;
    // Their callers learn of the closing from a renewal that fails.
    client.rpc.closed.addEventListener('abort', () => {
      for (const pooled of this.#sessions) this.#retire(pooled);
    });
  }

  /** @param queue stands for the queue's name in the whole store  */
  lend(queue: string, ttlSec: number): Loan {
    const nowMs = this.#client.rpc.clock.monotonicMs();
    const fits = (each: Pooled): boolean =>
      each.ttlSec === ttlSec &&
      nowMs < each.retiresMs &&
      each.queues.size < MAX_CALLERS &&
      !each.queues.has(queue);
    const pooled = this.#sessions.values().find(fits) ?? this.#open(ttlSec);
    pooled.queues.add(queue);
    // A caller whose session is ready must not overtake one that still waits for its grant.
    const place = linesOf(this).enter(queue);
    return {
      session: inTurn([place], undefined, () => pooled.session).finally(() => place.leave()),
      giveBack: (isSuspect) => {
        pooled.queues.delete(queue);
        if (isSuspect || !this.#sessions.has(pooled)) this.#retire(pooled);
      },
    };
  }

  #open(ttlSec: number): Pooled {
    const client = this.#client;
    const { clock } = client.rpc;
    const session = grantSessionLease(client, { ttlSec }).then((lease) => {
      pooled.retiresMs = lease.deadlineMs - (2000 * lease.ttlSec) / 3;
      pooled.timer = clock.setTimer(pooled.retiresMs - clock.monotonicMs(), () => this.#retire(pooled), true);
      return new LeaseSession(client, lease.id, { lastsUntilMs: lease.deadlineMs });
    });
    const pooled: Pooled = { session, ttlSec, queues: new Set(), retiresMs: Number.POSITIVE_INFINITY };
    session.catch(() => this.#sessions.delete(pooled));
    this.#sessions.add(pooled);
    return pooled;
  }

  #retire(pooled: Pooled): void {
    this.#sessions.delete(pooled);
    const next = async (session: LeaseSession): Promise<void> => {
      pooled.timer?.cancel();
      if (pooled.queues.size > 0) session.startRenewals();
      else await session.close();
    };
    // A lease that cannot be revoked expires by itself.
    pooled.session.then(next).catch(() => {});
  }
}
