/**
 * A session has one key in a queue, so its callers for that name use it one after the other. Each creates the
 * key anew, and so gets a revision of its own, which makes the guards of those before it false.
 *
 * A deletion without an answer may still take effect. So it is repeated until it is answered, and the next
 * caller waits for that: otherwise it could adopt a key that is about to vanish.
 *
 * A write without an answer may land after the clean-up, and block the queue for as long as the session
 * lasts. So the clean-up is then repeated at growing intervals.
 */
import { idOf } from '../base/bytes.ts';
import type { Timer } from '../base/clock.ts';
import { linesOf } from '../base/local-lines.ts';
import type { TxnResult } from '../base/response.ts';
import { isOutage, throughOutages } from '../base/waiting.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { compare, type Op, op } from '../kv/txn.ts';
import type { LeaseSession } from './lease-session.ts';

const LATE_WRITE_PAUSES_MS = [500, 1_000, 2_000, 4_000, 8_000, 16_000, 32_000];

const slotsBySession = new WeakMap<LeaseSession, Map<string, QueueSlot>>();

/** The caller must use the slot at once, since an unused one is forgotten. */
export function slotOf(client: Keyspace, session: LeaseSession, key: Uint8Array): QueueSlot {
  const slots = slotsBySession.getOrInsertComputed(session, () => new Map());
  const id = idOf(client.keyPrefix) + idOf(key);
  return slots.getOrInsertComputed(id, () => new QueueSlot(client, session, key, id));
}

/** One caller's claim to the slot. */
export interface Ticket {
  /** Resolves when the earlier callers have left, and their key is gone. */
  readonly admitted: Promise<unknown>;
  /** Lets the next caller in. It may be called again. */
  leave(): void;
}

export class QueueSlot {
  readonly #client: Keyspace;
  readonly #session: LeaseSession;
  readonly #key: Uint8Array;
  readonly #id: string;
  readonly #deletions = new Set<Promise<void>>();
  /** Set while the clean-up is still to be repeated. */
  #lateTimer: Timer | undefined;

  constructor(client: Keyspace, session: LeaseSession, key: Uint8Array, id: string) {
    this.#client = client;
    this.#session = session;
    this.#key = key;
    this.#id = id;
  }

  /** Whether a caller of this session holds the key or waits for it. */
  get isTaken(): boolean {
    return linesOf(this.#session).has(this.#id);
  }

  enter(): Ticket {
    const place = linesOf(this.#session).enter(this.#id);
    const leave = (): void => {
      place.leave();
      this.#forgetIfUnused();
    };
    return { admitted: Promise.resolve(place.admitted).then(() => Promise.all(this.#deletions)), leave };
  }

  /**
   * Deletes the key that was created at `revision`. It tries again after any error, since the session may
   * last as long as the program, and nobody else would remove the key.
   * @param reads run right after the deletion
   * @returns a result that has succeeded if the key still existed
   */
  release(revision: number, ...reads: readonly Op[]): Promise<TxnResult> {
    return this.#persist(
      () => this.#delete(revision, ...reads),
      () => true,
    );
  }

  /** Reads the key first, because a call whose write got no response does not know the revision. */
  async cleanUp(): Promise<void> {
    const deletion = async (): Promise<void> => {
      const own = await this.#client.kv.get(this.#key);
      if (own !== null && own.lease !== 0n) await this.#delete(own.createRevision);
    };
    await this.#persist(deletion).catch(() => {});
  }

  /** Notes that a write of the key has failed with `error`. */
  writeFailed(error: unknown): void {
    if (isOutage(error)) this.#cleanUpLater(0);
  }

  #cleanUpLater(round: number): void {
    const onDue = (): void => {
      this.#lateTimer = undefined;
      if (this.#session.signal.aborted) return;
      if (round + 1 < LATE_WRITE_PAUSES_MS.length) this.#cleanUpLater(round + 1);
      // An open call adopts the key or cleans up.
      if (!this.isTaken && this.#deletions.size === 0) void this.cleanUp();
    };
    this.#lateTimer?.cancel();
    this.#lateTimer = this.#client.rpc.clock.setTimer(LATE_WRITE_PAUSES_MS[round]!, onDue, true);
  }

  #forgetIfUnused(): void {
    const slots = slotsBySession.get(this.#session)!;
    const isUnused = !this.isTaken && this.#deletions.size === 0 && this.#lateTimer === undefined;
    if (isUnused && slots.get(this.#id) === this) slots.delete(this.#id);
  }

  #delete(revision: number, ...reads: readonly Op[]): Promise<TxnResult> {
    const guard = compare.createRevision(this.#key, '=', revision);
    return this.#client.kv
      .txn()
      .if(guard)
      .do(op.delete(this.#key), ...reads)
      .commit();
  }

  /**
   * Returns the outcome of the first attempt; the caller does not wait for the others. They stop with the
   * session, whose lease then takes the key with it.
   */
  #persist<T>(deletion: () => Promise<T>, isPassing = isOutage): Promise<T> {
    const first = deletion();
    let attempts = 0;
    const finish = (): void => {
      this.#deletions.delete(finished);
      this.#forgetIfUnused();
    };
    const finished = throughOutages(() => (attempts++ === 0 ? first : deletion()), {
      signal: this.#session.signal,
      isPassing,
      clock: this.#client.rpc.clock,
    }).then(finish, finish);
    this.#deletions.add(finished);
    return first;
  }
}
