/**
 * Lets a permit stand for later gets too, so that they need not wake the main thread.
 *
 * That is right wherever no other member has to be asked: for serializable gets, and for linearizable ones in
 * a cluster of one. The main thread removes changed keys from the cache before anybody learns of the change,
 * and revokes all permits before a reason for them ends. Correctness does not depend on a clock.
 */
import type { ReadPermit } from './protocol.ts';

/** Only so that a member whose main thread hangs does not pass health checks. */
const STANDS_MS = 100;

const EPOCH = 0;
/** Its low 32 bits, which can be stored atomically. The permit supplies the others. */
const REVISION = 1;

/** What all threads know about the permits that were given. Only the main thread changes it. */
export class PermitBoard {
  readonly memory: SharedArrayBuffer;
  readonly #words: Int32Array;

  constructor(memory = new SharedArrayBuffer(8)) {
    this.memory = memory;
    this.#words = new Int32Array(memory);
  }

  /** A permit stands while this stays what it was when the permit was given. */
  get epoch(): number {
    return Atomics.load(this.#words, EPOCH);
  }

  revokeAll(): void {
    Atomics.add(this.#words, EPOCH, 1);
  }

  /** Announces that the cache reflects every change up to `revision`. */
  advance(revision: number): void {
    Atomics.store(this.#words, REVISION, revision | 0);
  }

  /** The revision at which `permit` allows a get that arrives now; null if it no longer stands. */
  revisionFor(permit: ReadPermit, nowMs: number): number | null {
    const changes = (Atomics.load(this.#words, REVISION) - permit.revision) >>> 0;
    const stands = permit.epoch === this.epoch && nowMs < permit.givenMs + STANDS_MS;
    return stands ? permit.revision + changes : null;
  }
}
