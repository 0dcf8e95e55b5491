/**
 * The limits of users: replicated state, mirrored in memory. The applier enforces the one on leases. Each
 * member enforces the others for its own clients (`throttle.ts`).
 *
 * A lease has an owner only if its user had a limit on leases at the grant, so other leases cost nothing.
 */
import type { Store, WriteTransaction } from '@quorate/mvcc';
import type { AuthStore } from '../auth/auth-store.ts';
import { Listeners } from '../concurrency/listeners.ts';
import { DomainError } from '../errors.ts';
import { leaseKey } from '../lease/lease.ts';
import type { Caller } from '../operation/access.ts';
import type { UserBounds, UserLimitsOperation } from './operations.ts';

/** From a user's name to its bounds as JSON. */
export const USER_LIMITS_TABLE = 'quorate_user_limits';
/** From the key of a lease to the name of a user. */
export const LEASE_OWNERS_TABLE = 'quorate_lease_owners';

type LimitStore = Pick<Store, 'scanMeta' | 'getMeta'>;
type Users = Pick<AuthStore, 'isEnabled' | 'grantsOf'>;

export class UserLimits {
  /** Told whenever limits may have changed. */
  readonly changed = new Listeners<void>();
  readonly #store: LimitStore;
  readonly #auth: Users;
  readonly #bounds = new Map<string, UserBounds>();
  readonly #leaseCounts = new Map<string, number>();

  constructor(store: LimitStore, auth: Users) {
    this.#store = store;
    this.#auth = auth;
    this.reload();
  }

  /** Reads the tables again after a snapshot has replaced the store. */
  reload(): void {
    this.#bounds.clear();
    this.#leaseCounts.clear();
    this.#store.scanMeta(USER_LIMITS_TABLE, (key, row) => {
      this.#bounds.set(textOf(key), readBounds(row));
      return true;
    });
    this.#store.scanMeta(LEASE_OWNERS_TABLE, (_, row) => {
      this.#countLease(textOf(row), 1);
      return true;
    });
    this.changed.emit();
  }

  get all(): ReadonlyMap<string, UserBounds> {
    return this.#bounds;
  }

  /** The limits that hold for a user now. None hold for the root role, or while authentication is off. */
  of(user: string): UserBounds | null {
    const bounds = this.#bounds.get(user);
    return bounds === undefined || !this.#auth.isEnabled || this.#auth.grantsOf(user).isRoot ? null : bounds;
  }

  leaseCount(user: string): number {
    return this.#leaseCounts.get(user) ?? 0;
  }

  /** @throws DomainError USER_NOT_FOUND */
  applySet(transaction: WriteTransaction, operation: UserLimitsOperation): void {
    const { user, callsPerSec, bytesPerSec, maxWatches, maxLeases } = operation;
    const bounds = { callsPerSec, bytesPerSec, maxWatches, maxLeases };
    const isRemoval = Object.values(bounds).every((bound) => bound === 0);
    if (this.#auth.grantsOf(user).user === null && !(isRemoval && this.#bounds.has(user)))
      throw new DomainError('USER_NOT_FOUND');
    if (isRemoval) {
      this.applyRemove(transaction, user);
      return;
    }
    transaction.putMeta(USER_LIMITS_TABLE, Buffer.from(user), Buffer.from(JSON.stringify(bounds)));
    this.#bounds.set(user, bounds);
    this.changed.emit();
  }

  applyRemove(transaction: WriteTransaction, user: string): void {
    if (!this.#bounds.delete(user)) return;
    transaction.removeMeta(USER_LIMITS_TABLE, Buffer.from(user));
    this.changed.emit();
  }

  /**
   * @returns the user that a new lease of this caller counts for, if any
   * @throws DomainError USER_LIMIT_REACHED
   */
  admitLease(caller: Caller | null): string | null {
    const maxLeases = caller === null ? 0 : (this.of(caller.user)?.maxLeases ?? 0);
    if (caller === null || maxLeases === 0) return null;
    if (this.leaseCount(caller.user) < maxLeases) return caller.user;
    throw new DomainError('USER_LIMIT_REACHED', limitText(caller.user, `${maxLeases} leases`));
  }

  addLease(transaction: WriteTransaction, id: bigint, user: string): void {
    transaction.putMeta(LEASE_OWNERS_TABLE, leaseKey(id), Buffer.from(user));
    this.#countLease(user, 1);
  }

  removeLease(transaction: WriteTransaction, id: bigint): void {
    const owner = this.#leaseCounts.size === 0 ? null : this.#store.getMeta(LEASE_OWNERS_TABLE, leaseKey(id));
    if (owner === null) return;
    transaction.removeMeta(LEASE_OWNERS_TABLE, leaseKey(id));
    this.#countLease(textOf(owner), -1);
  }

  #countLease(user: string, added: number): void {
    const count = this.leaseCount(user) + added;
    if (count === 0) this.#leaseCounts.delete(user);
    else this.#leaseCounts.set(user, count);
  }
}

/** The detail of a refusal. */
export function limitText(user: string, limit: string): string {
  return `${JSON.stringify(user)} may have ${limit}`;
}

/** @throws SyntaxError if the row is malformed */
export function readBounds(row: Uint8Array): UserBounds {
  return JSON.parse(textOf(row)) as UserBounds;
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}
