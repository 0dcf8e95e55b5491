/**
 * A lease that is renewed automatically. Locks and leaderships are attached to it and are lost with it, which
 * aborts the session's `signal`.
 */
import { checkOptions, is, type Rules } from '../base/check-options.ts';
import { asClientError, type ClientError } from '../base/errors.ts';
import { printable } from '../base/printable.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { KeepAlive, KeepAliveOptions } from '../lease/keep-alive.ts';

export interface LeaseSessionOptions {
  /** How long the lease outlives this program. Locks of a program that died are free after this time. */
  readonly ttlSec?: number;
  /**
   * Use this lease instead of a new one. Opening fails with LEASE_NOT_FOUND if it is gone. First `orphan` its
   * earlier session: both would share their keys, and the clean-up after a failed call could release a lock.
   */
  readonly leaseId?: bigint;
  /** Stops the renewals. The lease then runs out, unless `close` revokes it. */
  readonly signal?: AbortSignal;
}

const RULES: Rules<LeaseSessionOptions> = { ttlSec: is.number, leaseId: is.id, signal: is.signal };

/** The default of etcd's Go client. */
const DEFAULT_TTL_SEC = 60;
/** After a loss the server is often unreachable, and the lease expires by itself anyway. */
const REVOKE_AFTER_LOSS_MS = 1_000;

/** A lease that renews itself. Locks, leaderships and ephemeral keys end with it. */
export class LeaseSession<Keys extends Keyspace = Keyspace> implements AsyncDisposable {
  static {
    printable(LeaseSession.prototype, ['leaseId']);
  }

  readonly client: Keys;
  /** Pass it as the `lease` of a put, and the key ends with the session. */
  readonly leaseId: bigint;
  /** Aborted once the lease is lost or the session is closed: stop what the lock protects. */
  readonly signal: AbortSignal;
  readonly #renewalOptions: KeepAliveOptions;
  #keepAlive: KeepAlive | null = null;
  readonly #aborter = new AbortController();
  #lossError: ClientError | null = null;
  #isOrphaned = false;

  /** @internal */
  constructor(client: Keys, leaseId: bigint, options: KeepAliveOptions) {
    this.client = client;
    this.leaseId = leaseId;
    this.signal = this.#aborter.signal;
    this.#renewalOptions = options;
  }

  /** @internal It may be called again. */
  startRenewals(): void {
    if (this.#keepAlive !== null || this.signal.aborted) return;
    this.#keepAlive = this.client.lease.keepAlive(this.leaseId, this.#renewalOptions);
    this.#keepAlive.lost.then(
      () => this.#markClosed(),
      (error: unknown) => {
        this.#lossError = asClientError(error);
        this.#aborter.abort(this.#lossError);
      },
    );
  }

  /** Why the lease was lost, or null if it has not been. */
  get loss(): ClientError | null {
    return this.#lossError;
  }

  /**
   * Revokes the lease, which immediately releases everything attached to it. A lease that was given up as
   * lost may still be alive, so it gets one short attempt, whose failure is ignored. It may be called again.
   */
  async close(): Promise<void> {
    this.#stopRenewals();
    if (this.loss === null) await this.client.lease.revoke(this.leaseId).catch(unlessGone);
    else if (this.loss.code !== 'LEASE_NOT_FOUND')
      await this.client.lease.revoke(this.leaseId, { timeoutMs: REVOKE_AFTER_LOSS_MS }).catch(() => {});
  }

  /** Stops keeping it alive; the lease runs out by itself. Only an explicit `close` still revokes it. */
  orphan(): void {
    this.#isOrphaned = true;
    this.#stopRenewals();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Another session may have taken the lease over.
    if (this.#isOrphaned) return;
    // If the server is unreachable, the lease expires by itself.
    await this.client.rpc.dispose(this.close());
  }

  #stopRenewals(): void {
    if (this.#keepAlive === null) this.#markClosed();
    else this.#keepAlive.stop();
  }

  #markClosed(): void {
    this.#aborter.abort(new Error('the session was closed'));
  }
}

function unlessGone(error: unknown): void {
  if (asClientError(error).code !== 'LEASE_NOT_FOUND') throw error;
}

/** Grants a lease (or renews the one given) and keeps it alive. */
export async function openLeaseSession<Keys extends Keyspace>(
  client: Keys,
  options: LeaseSessionOptions = {},
): Promise<LeaseSession<Keys>> {
  const { id, deadlineMs } = await grantSessionLease(client, checkOptions(options, RULES));
  const session = new LeaseSession(client, id, { signal: options.signal, lastsUntilMs: deadlineMs });
  session.startRenewals();
  return session;
}

/** @internal @returns a lease, and until when it is known to last */
export async function grantSessionLease(
  client: Keyspace,
  { ttlSec = DEFAULT_TTL_SEC, leaseId, signal }: LeaseSessionOptions,
): Promise<{ readonly id: bigint; readonly ttlSec: number; readonly deadlineMs: number }> {
  const { clock } = client.rpc;
  const call = signal === undefined ? {} : { signal };
  let sentMs = clock.monotonicMs();
  let lease =
    leaseId === undefined
      ? await client.lease.grant(ttlSec, call)
      : await client.lease.keepAliveOnce(leaseId, call);
  // Connecting, logging in or an election may have used up the time that the lease is known to last.
  if (clock.monotonicMs() - sentMs > (lease.ttlSec * 1000) / 3) {
    sentMs = clock.monotonicMs();
    lease = await client.lease.keepAliveOnce(lease.id, call);
  }
  return { id: lease.id, ttlSec: lease.ttlSec, deadlineMs: sentMs + lease.ttlSec * 1000 };
}
