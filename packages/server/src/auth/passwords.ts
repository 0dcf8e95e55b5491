/**
 * Hashes and verifies passwords without letting logins crowd out other work.
 *
 * bcrypt is slow on purpose, and many clients log in for every stream that they open. So a password that was
 * verified once leaves a proof: an HMAC of it and its stored hash, under a key that dies with the process.
 *
 * The proof must not make guessing cheap. Attempts for one name therefore run strictly in order, and each
 * wrong one holds the queue for a full bcrypt before the next may look at the proof.
 *
 * A flood waits in front of that queue: a host sends on one attempt for each name, and few for all names
 * without a proof. So it delays other hosts by a few hashes, and so does one name the other names.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Env } from '../env.ts';
import { type Cancellable, DomainError } from '../errors.ts';
import type { User } from './auth-store.ts';
import { KeyedSemaphore, Semaphore } from './semaphore.ts';

/** bcrypt off the event loop. The real one is `../node/bcrypt.ts`. */
export interface PasswordHasher {
  /** How many logins may be verified at once. */
  readonly concurrency: number;
  hash(password: Uint8Array): Promise<Uint8Array>;
  /** False also for a hash that cannot be read. */
  verify(password: Uint8Array, hash: Uint8Array): Promise<boolean>;
}

/** bcrypt looks at no more of a password. */
export const MAX_PASSWORD_BYTES = 72;
/** Attempts that may wait: in all, and besides for each user who has a proof. */
export const MAX_WAITING_LOGINS = 4_096;
/** Hosts with fewer waiting have as much room again, so that a flood does not get them refused. */
const FEW_LOGINS = 16;

export interface LoginCall extends Cancellable {
  /** The caller's `host:port`. */
  readonly peer: string;
}

export class Passwords {
  readonly #hasher: PasswordHasher;
  readonly #env: Pick<Env, 'randomBytes'>;
  #proofKey: Uint8Array | null = null;
  /** A changed or deleted user is another object, so its proof goes with it. */
  readonly #proofs = new WeakMap<User, Buffer>();
  readonly #namesOfHosts = new KeyedSemaphore(1);
  readonly #hosts: KeyedSemaphore;
  readonly #names = new KeyedSemaphore(1);
  readonly #threads: Semaphore;
  /** New passwords have a thread of their own: root must be able to set one during a flood of logins. */
  readonly #newPasswords = new Semaphore(1);
  readonly #waitingByName = new Map<string, number>();
  readonly #waitingByHost = new Map<string, number>();
  #waiting = 0;

  constructor(hasher: PasswordHasher, env: Pick<Env, 'randomBytes'>) {
    this.#hasher = hasher;
    this.#env = env;
    this.#hosts = new KeyedSemaphore(hasher.concurrency);
    this.#threads = new Semaphore(hasher.concurrency);
  }

  /** @throws DomainError TOO_MANY_REQUESTS, REQUEST_CANCELED */
  async hash(password: Uint8Array, call: Cancellable): Promise<Uint8Array> {
    if (this.#newPasswords.size >= MAX_WAITING_LOGINS) throw new DomainError('TOO_MANY_REQUESTS');
    return this.#newPasswords.run(() => {
      throwIfCancelled(call);
      return this.#hasher.hash(password);
    });
  }

  /**
   * @param user undefined when `name` is nobody's, which takes as long to refuse as a wrong password
   * @throws DomainError TOO_MANY_REQUESTS, REQUEST_CANCELED
   */
  async verify(
    name: string,
    user: User | undefined,
    password: Uint8Array,
    call: LoginCall,
  ): Promise<boolean> {
    const host = call.peer.replace(/:\d+$/, '');
    const ahead = this.#hasProof(user) ? (this.#waitingByName.get(name) ?? 0) : this.#waiting;
    const hasFew = (this.#waitingByHost.get(host) ?? 0) < FEW_LOGINS;
    if (ahead >= (hasFew ? 2 : 1) * MAX_WAITING_LOGINS) throw new DomainError('TOO_MANY_REQUESTS');
    const attempt = () => this.#names.run(name, () => this.#attempt(user, password, call));
    this.#countWaiting(name, host, 1);
    try {
      return await this.#namesOfHosts.run(`${host} ${name}`, () =>
        this.#hasProof(user) ? attempt() : this.#hosts.run(host, attempt),
      );
    } finally {
      this.#countWaiting(name, host, -1);
    }
  }

  #hasProof(user: User | undefined): boolean {
    return user !== undefined && this.#proofs.has(user);
  }

  #countWaiting(name: string, host: string, change: 1 | -1): void {
    this.#waiting += change;
    addTo(this.#waitingByName, name, change);
    addTo(this.#waitingByHost, host, change);
  }

  async #attempt(user: User | undefined, password: Uint8Array, call: Cancellable): Promise<boolean> {
    throwIfCancelled(call);
    // In data from etcd 3.4, a user who may have no password can still have a hash.
    if (user === undefined || user.noPassword || user.passwordHash.length === 0) {
      await this.#threads.run(() => {
        throwIfCancelled(call);
        return this.#hasher.hash(password);
      });
      return false;
    }
    this.#proofKey ??= this.#env.randomBytes(32);
    const proof = createHmac('sha256', this.#proofKey).update(user.passwordHash).update(password).digest();
    const known = this.#proofs.get(user);
    if (known !== undefined && timingSafeEqual(known, proof)) return true;
    // The caller may have learned something from the delay by now, so cancelling no longer saves the hash.
    const matches = await this.#threads.run(() => this.#hasher.verify(password, user.passwordHash));
    if (matches) this.#proofs.set(user, proof);
    return matches;
  }
}

function throwIfCancelled(call: Cancellable): void {
  if (call.cancelled) throw new DomainError('REQUEST_CANCELED');
}

function addTo(counts: Map<string, number>, key: string, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
