/**
 * Hashes and verifies passwords without letting logins crowd out other work.
 *
 * bcrypt is slow on purpose, and many clients log in for every stream that they open. So a password that was
 * verified once leaves a proof: an HMAC of it and its stored hash, under a key that dies with the process.
 *
 * The proof must not make guessing cheap. Attempts for one name therefore run strictly in order, and each
 * wrong one holds the queue for a full bcrypt before the next may look at the proof. Names take turns at the
 * hasher, so a flood against one user delays another by one hash. One under many names delays all first
 * logins.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Env } from '../env.ts';
import { type Cancellable, DomainError } from '../errors.ts';
import type { User } from './auth-store.ts';
import { Semaphore } from './semaphore.ts';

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

export class Passwords {
  readonly #hasher: PasswordHasher;
  readonly #env: Pick<Env, 'randomBytes'>;
  #proofKey: Uint8Array | null = null;
  /** A changed or deleted user is another object, so its proof goes with it. */
  readonly #proofs = new WeakMap<User, Buffer>();
  readonly #queues = new Map<string, Semaphore>();
  readonly #threads: Semaphore;
  /** New passwords have a thread of their own: root must be able to set one during a flood of logins. */
  readonly #newPasswords = new Semaphore(1);
  #waiting = 0;

  constructor(hasher: PasswordHasher, env: Pick<Env, 'randomBytes'>) {
    this.#hasher = hasher;
    this.#env = env;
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
    call: Cancellable,
  ): Promise<boolean> {
    const queue = this.#queues.get(name) ?? new Semaphore(1);
    const ahead = user !== undefined && this.#proofs.has(user) ? queue.size : this.#waiting;
    if (ahead >= MAX_WAITING_LOGINS) throw new DomainError('TOO_MANY_REQUESTS');
    this.#queues.set(name, queue);
    this.#waiting++;
    try {
      return await queue.run(() => this.#attempt(user, password, call));
    } finally {
      this.#waiting--;
      if (queue.size === 0 && this.#queues.get(name) === queue) this.#queues.delete(name);
    }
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
