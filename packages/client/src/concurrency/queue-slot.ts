/**
 * A session has one key in a queue, which all its calls for that name share. The slot decides when the key is
 * deleted: when a holder releases it, or when the last call has ended and nobody holds it.
 *
 * A deletion without an answer may still take effect. So it is repeated until it is answered, and new calls
 * wait for that: otherwise they could adopt a key that is about to vanish.
 *
 * A write without an answer may land after the clean-up, and block the queue for as long as the session
 * lasts. So the clean-up is then repeated at growing intervals.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { asClientError } from '../errors.ts';
import { compare, op } from '../txn.ts';
import type { LeaseSession } from './lease-session.ts';

const RETRY_PAUSE_MS = 100;
const LATE_WRITE_PAUSES_MS = [500, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000];

/** The slots in use, by their key in hexadecimal. */
const slotsBySession = new WeakMap<LeaseSession, Map<string, QueueSlot>>();

export function slotOf(session: LeaseSession, key: Uint8Array): QueueSlot {
  const slots = slotsBySession.get(session) ?? new Map<string, QueueSlot>();
  slotsBySession.set(session, slots);
  const id = Buffer.from(key).toString('hex');
  const slot = slots.get(id) ?? new QueueSlot(session, key, () => slots.delete(id));
  slots.set(id, slot);
  return slot;
}

class QueueSlot {
  private readonly session: LeaseSession;
  private readonly key: Uint8Array;
  private readonly forget: () => void;
  private readonly deletions = new Set<Promise<void>>();
  private calls = 0;
  /** Whether a call may have written the key since the slot last had no calls. */
  private attempted = false;
  /** Create revision of the key that a caller holds, or 0. */
  private heldRevision = 0;
  /** Set while the clean-up is still to be repeated. */
  private lateTimer: NodeJS.Timeout | undefined;

  constructor(session: LeaseSession, key: Uint8Array, forget: () => void) {
    this.session = session;
    this.key = key;
    this.forget = forget;
  }

  /** Runs `attempt`, which creates or adopts the key and returns its entry if the caller now holds it. */
  async acquire<T extends { readonly revision: number } | null>(
    attempt: () => Promise<T>,
    signal?: AbortSignal,
  ): Promise<T> {
    this.calls++;
    try {
      await this.session.client.rpc.waitFor(Promise.all(this.deletions), 'an earlier deletion', signal);
      this.attempted = true;
      const entry = await attempt();
      this.heldRevision = Math.max(this.heldRevision, entry?.revision ?? 0);
      await this.endCall(entry !== null);
      return entry;
    } catch (error) {
      const cleanUp = this.endCall(false);
      // A server that has just failed to answer would keep the caller for a second timeout.
      if (!isTransient(error)) await cleanUp;
      throw error;
    }
  }

  /** Deletes the key that was created at `revision`. @returns whether it still existed */
  release(revision: number): Promise<boolean> {
    if (this.heldRevision === revision) this.heldRevision = 0;
    return this.persist(() => this.delete(revision));
  }

  /** Notes that a write of the key has failed with `error`. */
  writeFailed(error: unknown): void {
    if (isTransient(error)) this.cleanUpLater(0);
  }

  private cleanUpLater(round: number): void {
    clearTimeout(this.lateTimer);
    this.lateTimer = setTimeout(() => {
      this.lateTimer = undefined;
      if (this.session.signal.aborted) return;
      if (round + 1 < LATE_WRITE_PAUSES_MS.length) this.cleanUpLater(round + 1);
      // An open call adopts the key or cleans up.
      if (this.calls === 0 && this.deletions.size === 0)
        this.persist(() => this.deleteUnheld()).catch(() => {});
    }, LATE_WRITE_PAUSES_MS[round]).unref();
  }

  /** The last call cleans up for all that overlapped with it. Never rejects. */
  private async endCall(holdsKey: boolean): Promise<void> {
    if (--this.calls > 0) return;
    const needsCleanUp = this.attempted && !holdsKey;
    this.attempted = false;
    if (needsCleanUp) await this.persist(() => this.deleteUnheld()).catch(() => {});
    else this.forgetIfUnused();
  }

  private forgetIfUnused(): void {
    const isCleaning = this.deletions.size > 0 || this.lateTimer !== undefined;
    if (this.calls === 0 && this.heldRevision === 0 && !isCleaning) this.forget();
  }

  /** Reads the key first, because a call whose write got no response does not know the revision. */
  private async deleteUnheld(): Promise<void> {
    const own = await this.session.client.kv.get(this.key);
    if (own !== null && own.createRevision !== this.heldRevision) await this.delete(own.createRevision);
  }

  private async delete(revision: number): Promise<boolean> {
    const guard = compare.createRevision(this.key, '=', revision);
    return (await this.session.client.kv.txn().if(guard).do(op.delete(this.key)).commit()).succeeded;
  }

  /** Returns the outcome of the first attempt. The caller does not wait for the retries. */
  private persist<T>(deletion: () => Promise<T>): Promise<T> {
    const first = deletion();
    const finished = this.retry(first, deletion).then(() => {
      this.deletions.delete(finished);
      this.forgetIfUnused();
    });
    this.deletions.add(finished);
    return first;
  }

  /** Stops with the session, whose lease then takes the key with it. */
  private async retry(first: Promise<unknown>, deletion: () => Promise<unknown>): Promise<void> {
    for (let attempt = first; await attempt.then(() => false, isTransient); attempt = deletion()) {
      await sleep(RETRY_PAUSE_MS);
      if (this.session.signal.aborted) return;
    }
  }
}

function isTransient(error: unknown): boolean {
  return asClientError(error).retry !== 'no';
}
