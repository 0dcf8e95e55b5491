/**
 * Lets the transactions of one client that contend for a key commit in the order in which they first lost.
 *
 * A transaction that has lost claims the keys that it read. A later one does not write a claimed key, but
 * waits for its own turn. Otherwise a caller that has just won would win again while the losers pause.
 */

import { concatBytes, idOf } from '../base/bytes.ts';
import type { Clock } from '../base/clock.ts';
import { isOutage, unlessAborted } from '../base/waiting.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';

/**
 * A turn lasts this long at most, or as long as `MAX_TURN_RUNS` of the first run. The function that has it
 * may be waiting for one that is behind it.
 */
const MAX_TURN_MS = 1_000;
const MAX_TURN_RUNS = 4;

/** The keys that a run has used, within its namespace. */
export interface Footprint {
  readonly readKeys: readonly Uint8Array[];
  readonly writtenKeys: readonly Uint8Array[];
}

/**
 * For each claimed key, what resolves when its last claim and all earlier ones have ended. It resolves with
 * true after an outage, in which each would otherwise wait for the timeouts of all before it.
 */
type Claims = Map<string, Promise<boolean>>;

const claimsOfClient = new WeakMap<object, Claims>();

/** The place of one call of `transact` among the others. */
export class Turn {
  readonly #claims: Claims;
  readonly #keyPrefix: Uint8Array;
  readonly #clock: Clock;
  readonly #beganMs: number;
  /** Null until it has lost. */
  #place: { readonly begins: Promise<unknown>; readonly end: (isOutage: boolean) => void } | null = null;

  constructor({ rpc, keyPrefix }: Keyspace) {
    this.#claims = claimsOfClient.getOrInsertComputed(rpc, () => new Map());
    this.#keyPrefix = keyPrefix;
    this.#clock = rpc.clock;
    this.#beganMs = rpc.clock.monotonicMs();
  }

  /** Whether this run would overtake a transaction that waits. One that has read nothing cannot contend. */
  mustYield(run: Footprint): boolean {
    if (this.#place !== null || this.#claims.size === 0 || run.readKeys.length === 0) return false;
    return this.#claimsOn(run.writtenKeys).length > 0;
  }

  /** Call it after each loss. Only the first one counts. */
  claim({ readKeys, writtenKeys }: Footprint): void {
    if (this.#place !== null) return;
    const claims = this.#claims;
    const ended = Promise.withResolvers<boolean>();
    const maxMs = Math.max(MAX_TURN_MS, MAX_TURN_RUNS * (this.#clock.monotonicMs() - this.#beganMs));
    const begins = Promise.all(this.#claimsOn(writtenKeys)).then((outages) => {
      if (outages.includes(true)) ended.resolve(true);
      const timer = this.#clock.setTimer(maxMs, () => ended.resolve(false));
      void ended.promise.then(() => timer.cancel());
    });
    this.#place = { begins, end: ended.resolve };
    for (const id of new Set(readKeys.map((key) => this.#idOf(key)))) {
      const claim = Promise.all([claims.get(id), ended.promise]).then((outages) => {
        if (claims.get(id) === claim) claims.delete(id);
        return outages.includes(true);
      });
      claims.set(id, claim);
    }
  }

  /** Runs an attempt, after the transactions that are ahead of this one. */
  async take<T>(attempt: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    const place = this.#place;
    if (place === null) return attempt();
    await unlessAborted(() => place.begins, signal);
    try {
      return await attempt();
    } catch (error) {
      place.end(isOutage(error));
      throw error;
    }
  }

  release(): void {
    this.#place?.end(false);
  }

  #claimsOn(keys: readonly Uint8Array[]): Promise<boolean>[] {
    return keys.flatMap((key) => this.#claims.get(this.#idOf(key)) ?? []);
  }

  #idOf(key: Uint8Array): string {
    return idOf(concatBytes(this.#keyPrefix, key));
  }
}
