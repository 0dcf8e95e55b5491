/**
 * A live move from etcd, as replicated state. A cluster that was restored to follow changes only by the steps
 * that `ctl migrate` sends, until a cutover opens it for good.
 *
 *     FOLLOWING ──▶ CUTTING ◀─▶ SEALED ──▶ OPEN
 *         ▲────────────┴───────────┘
 *
 * This state decides which side takes writes: a cutover that is back at FOLLOWING can never reach OPEN, so
 * its fence may be lifted. Decision 0034 has the reasons.
 */
import { createHash } from 'node:crypto';
import type { Steps, Store, WriteTransaction } from '@quorate/mvcc';
import {
  type Event,
  Event_EventType,
  type Init,
  limits,
  type MoveLease,
  type MovePart,
  type MoveRow,
  MoveState,
  MoveStep,
  type MoveTransition,
  MoveState_Phase as Phase,
} from '@quorate/proto';
import { AUTH_TABLES, type AuthStore } from '../auth/auth-store.ts';
import { Listeners } from '../concurrency/listeners.ts';
import { DomainError } from '../errors.ts';
import type { LeaseState } from '../lease/lessor.ts';
import { ROOT_ONLY } from '../operation/access.ts';
import { type Definition, PUT_BYTES } from '../operation/definition.ts';

export const MOVE_TABLE = 'move';
const STATE_KEY = Buffer.from('state');
const EVENTS_PER_STEP = 256;

export interface MoveOperation {
  readonly kind: 'move';
  readonly step: MoveStep;
}

export const MOVE: Definition<MoveOperation, { readonly move: Move }> = {
  kind: 'move',
  code: 34,
  level: 1,
  whenCorrupt: 'applied',
  whenFollowing: 'applied',
  write: (out, { step }) => out.bytes(MoveStep.encode(step)),
  read: (input) => ({ kind: 'move', step: input.message('the step of a move', MoveStep.decode) }),
  access: () => ROOT_ONLY,
  // A step without data passes, so that a full cluster can be compacted, and a cutover given up.
  cost: ({ step }) =>
    step.events.reduce(
      (sum, { kv }) => sum + (kv?.version ? PUT_BYTES + kv.key.length + kv.value.length : 0),
      step.part?.data.length ?? 0,
    ) || 'administers',
  apply: ({ step }, { move }, { transaction, index }) => move.apply(transaction, step, index),
  afterCommit: (_, { move }) => move.reload(),
};

/** The row of `MOVE_TABLE` with which a new cluster follows from its first moment. */
export function followingRow(): [key: Uint8Array, value: Uint8Array] {
  return [STATE_KEY, MoveState.encode({ phase: Phase.FOLLOWING })];
}

export class Move {
  /** Whether clients are turned away. Cached because every call checks it. */
  isFollowing = false;
  readonly opened: Listeners<void> = new Listeners<void>();
  readonly #store: Store;
  readonly #leases: LeaseState;
  readonly #auth: AuthStore;
  #state!: MoveState;
  #hasReplacedAuth = false;

  constructor(store: Store, leases: LeaseState, auth: AuthStore) {
    this.#store = store;
    this.#leases = leases;
    this.#auth = auth;
    this.reload();
  }

  get state(): MoveState {
    return this.#state;
  }

  /** Reads the state again, after a step was committed or a snapshot has replaced the store. */
  reload(): void {
    const wasFollowing = this.isFollowing;
    this.#state = MoveState.decode(Uint8Array.from(this.#store.getMeta(MOVE_TABLE, STATE_KEY) ?? []));
    this.isFollowing = this.#state.phase !== Phase.NONE && this.#state.phase !== Phase.OPEN;
    if (this.#hasReplacedAuth) this.#auth.reload();
    this.#hasReplacedAuth = false;
    if (wasFollowing && !this.isFollowing) this.opened.emit();
  }

  /** @throws DomainError */
  *apply(transaction: WriteTransaction, step: MoveStep, index: number): Steps<void> {
    const { phase, fence } = this.#state;
    expect(this.isFollowing);
    if (step.transition !== undefined) return this.#transit(transaction, step.fence, step.transition);
    expect(step.fence === (phase === Phase.FOLLOWING ? 0n : fence));
    const { events, compactRevision, leases, auth, part } = step;
    if (events.length + leases.length + auth.length === 0 && compactRevision === 0n && part === undefined)
      return this.#save(transaction, {});
    expect(phase !== Phase.SEALED);
    if (events.length > 0) yield* this.#applyEvents(transaction, events);
    else if (leases.length > 0) this.#setLeases(transaction, leases, index);
    else if (auth.length > 0) this.#replaceAuth(transaction, auth);
    else if (part !== undefined) {
      const whole = this.#collect(transaction, part);
      if (whole !== null) yield* this.apply(transaction, whole, index);
    } else if (compactRevision > Math.max(0, this.#store.compactRevision))
      transaction.compact(Number(compactRevision));
  }

  #transit(transaction: WriteTransaction, fence: bigint, to: MoveTransition): void {
    const from = this.#state;
    const isOwn = from.phase !== Phase.FOLLOWING && fence === from.fence;
    const urls = {
      sourceUrls: to.sourceUrls.length > 0 ? to.sourceUrls : from.sourceUrls,
      memberUrls: to.memberUrls.length > 0 ? to.memberUrls : from.memberUrls,
    };
    switch (to.phase) {
      case Phase.FOLLOWING:
        if (from.source !== 0n) expect(isOwn);
        else this.#begin(transaction, to.source);
        this.#save(transaction, { ...urls, phase: to.phase, source: from.source || to.source });
        return;
      case Phase.CUTTING:
        // Users can change behind the fence, and the sides are then no longer equal.
        if (isOwn && to.serial === 0n) break;
        // The serial keeps a delayed request from reviving a cutover whose fence has been lifted.
        expect(from.phase === Phase.FOLLOWING && from.source !== 0n && to.serial === from.serial);
        expect(fence !== 0n && fence !== from.fence);
        break;
      case Phase.SEALED:
        expect(isOwn && to.revision === BigInt(this.#store.revision));
        break;
      default:
        expect(to.phase === Phase.OPEN && isOwn && from.phase === Phase.SEALED);
    }
    this.#save(transaction, { ...urls, phase: to.phase, fence });
  }

  /** The snapshot's checkpoints go, because renewals at etcd are not seen here. */
  #begin(transaction: WriteTransaction, source: bigint): void {
    expect(source !== 0n);
    const checkpoints = Array.from(this.#leases.list(), (id) => ({ id, grantIndex: 0, remainingTtlSec: 0 }));
    this.#leases.applyCheckpoint(transaction, { kind: 'lease-checkpoint', term: 0, checkpoints }, 0);
  }

  #save(transaction: WriteTransaction, change: Init<MoveState>): void {
    const state = { ...this.#state, ...change, serial: this.#state.serial + 1n };
    transaction.putMeta(MOVE_TABLE, STATE_KEY, MoveState.encode(state));
  }

  /** Each event must come out as it did in etcd, which shows a difference as soon as its key is touched. */
  *#applyEvents(transaction: WriteTransaction, events: readonly Event[]): Steps<void> {
    const revision = events[0]!.kv?.modRevision ?? 0n;
    // It was sent twice.
    if (revision < transaction.revision) return;
    expect(revision === BigInt(transaction.revision));
    for (const [at, { type, kv }] of events.entries()) {
      if (kv === undefined || kv.key.length === 0 || kv.modRevision !== revision)
        throw new DomainError('MOVE_DIVERGED');
      if (type === Event_EventType.DELETE) {
        if (transaction.deleteRange({ key: kv.key, end: null }) !== 1) throw new DomainError('MOVE_DIVERGED');
      } else {
        transaction.put(kv.key, kv.value, kv.lease);
        const { version, createRevision } = transaction.get(kv.key)!;
        if (version !== Number(kv.version) || createRevision !== Number(kv.createRevision))
          throw new DomainError('MOVE_DIVERGED');
      }
      if (at % EVENTS_PER_STEP === EVENTS_PER_STEP - 1) yield;
    }
  }

  #setLeases(transaction: WriteTransaction, leases: readonly MoveLease[], index: number): void {
    // The lessor's memory has no rollback, so all are checked first.
    expect(leases.every(({ id, ttl }) => id !== 0n && ttl >= 0n && ttl <= limits.maxLeaseTtlSec));
    for (const { id, ttl } of leases) {
      this.#leases.applyDrop(transaction, id);
      if (ttl > 0n) this.#leases.applyGrant(transaction, id, Number(ttl), index);
    }
  }

  #replaceAuth(transaction: WriteTransaction, rows: readonly MoveRow[]): void {
    // A row that cannot be read would stop every member.
    expect(rows.every(({ table, key, value }) => key.length > 0 && isReadable(table, value)));
    for (const table of AUTH_TABLES.keys()) this.#clear(transaction, table);
    for (const { table, key, value } of rows) transaction.putMeta(table, key, value);
    this.#hasReplacedAuth = true;
  }

  /** Stores a piece. @returns the whole step, with its last piece */
  #collect(transaction: WriteTransaction, { index, data, sha256 }: MovePart): MoveStep | null {
    if (sha256.length === 0) {
      transaction.putMeta(MOVE_TABLE, partKey(index), data);
      return null;
    }
    const pieces: Uint8Array[] = [];
    for (let at = 0; at < index; at++) {
      const piece = this.#store.getMeta(MOVE_TABLE, partKey(at));
      expect(piece !== null);
      pieces.push(Uint8Array.from(piece));
    }
    const bytes = Buffer.concat([...pieces, data]);
    // Two senders may have mixed their pieces.
    expect(createHash('sha256').update(bytes).digest().equals(sha256));
    const whole = tryDecode(MoveStep, bytes);
    expect(whole !== null && whole.part === undefined);
    this.#clear(transaction, MOVE_TABLE, STATE_KEY);
    return whole;
  }

  #clear(transaction: WriteTransaction, table: string, kept?: Buffer): void {
    this.#store.scanMeta(table, (key) => {
      if (!kept?.equals(key)) transaction.removeMeta(table, key);
      return true;
    });
  }
}

function expect(fits: boolean): asserts fits {
  if (!fits) throw new DomainError('MOVE_OUT_OF_STEP');
}

function partKey(index: number): Uint8Array {
  return Buffer.from(`part ${index}`);
}

function isReadable(table: string, value: Uint8Array): boolean {
  const codec = AUTH_TABLES.get(table);
  return codec !== undefined && (codec === null || tryDecode(codec, value) !== null);
}

function tryDecode<Message>(
  codec: { decode(bytes: Uint8Array): Message },
  bytes: Uint8Array,
): Message | null {
  try {
    return codec.decode(bytes);
  } catch {
    return null;
  }
}
